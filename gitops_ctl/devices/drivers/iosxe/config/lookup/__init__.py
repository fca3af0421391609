"""Finds the Network as Code data for one IOS command, by reading the command table backwards. No I/O.

Start at `readings.search_spellings`. `pasted` splits a text into lines, and `spellings` rewrites those that IOS stores in
another form. `forms` lists the templates of the table, and `matching` fits a line to one. `readings` keeps the matches
whose data is valid and renders back to the line. `stand_ins` lets the entries of a long list share that work.
`misses` says why a line has none.
"""
