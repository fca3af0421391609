"""Commands and manager wiring for IOSXEConfigs."""
