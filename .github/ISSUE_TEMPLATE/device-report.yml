name: Device report
description: A switch or a router works, or behaves differently from what gitops-ctl expects.
title: "Device: MODEL, RELEASE"
body:
  - type: markdown
    attributes:
      value: |
        A report of a device that works helps too. Write the file with:

        ```console
        $ gitops-ctl selftest ADDRESS --record device.json
        ```

        That only reads. `docs/howto/try.md` describes `--write`, which also tries the transaction.
        The file has no secrets, and its names and addresses are replaced. `docs/reference/recordings.md` says what stays.
  - type: input
    id: device
    attributes:
      label: Model and release
      placeholder: C9300-48P, IOS XE 17.15.3
    validations:
      required: true
  - type: dropdown
    id: origin
    attributes:
      label: What was recorded?
      options:
        - Hardware
        - A virtual device of the vendor
        - Something else
    validations:
      required: true
  - type: textarea
    id: recording
    attributes:
      label: The recording
      description: Drop the file here. If an installation failed, add the file of `gitops-ctl doctor --bundle bundle.json`.
    validations:
      required: true
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: Output that you paste here is not anonymized.
  - type: checkboxes
    id: consent
    attributes:
      label: Before you post
      options:
        - label: I have read the files, and they may be public.
          required: true
        - label: The recording may be added to the project's tests, under its license.
