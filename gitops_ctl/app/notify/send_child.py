"""The module that a manager of 0.1.0 or 0.2.0 starts to notify, while it still runs during an upgrade."""

from gitops_ctl.notify.send_child import main

if __name__ == "__main__":
    main()
