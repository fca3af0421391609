"""Changes and stores the reservation ledger, which `devices/model/ledger` explains, and locks the reserved devices.

`budgets` admits a record, `transitions` moves it on, and `store` writes the result. `lock` freezes the device meanwhile.
"""
