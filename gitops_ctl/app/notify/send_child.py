"""The module that a manager of an earlier release starts to notify, while it still runs during an upgrade."""

from gitops_ctl.notify.send_child import main

if __name__ == "__main__":
    main()
