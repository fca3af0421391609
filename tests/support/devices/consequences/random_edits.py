"""Random edits of a campus: classic mistakes and sound changes alike. Only the judge knows which is which."""

from copy import deepcopy

from tests.support.devices.consequences.random_campus import (
    GUESTS,
    KNOWN_VLANS,
    MANAGEMENT,
    ROUTED,
    ROUTER,
    Switchport,
    build_campus,
)

NEW_VLAN = 40


class CampusEditor:
    """Edits a copy of a campus, and notes each edit in `log`. An edit that finds nothing to change does nothing."""

    def __init__(self, campus, random):
        self.campus = deepcopy(campus)
        self.log = []
        self._original = campus
        self._random = random

    def _pick_switch(self):
        return self._random.choice(list(self.campus.switches.items()))

    def _pick_ends(self):
        """Return the ports of one end of a cable, of both its ends, or of all cables of one switch."""
        cable = self._random.choice(self.campus.cables)
        device = cable[1][0]
        all_cables = [end for ends in self.campus.cables for end in ends if end[0] == device]
        ends = self._random.choice((cable[:1], cable[1:], cable, all_cables))
        return self._find_ports(ends)

    def _find_ports(self, ends):
        return {(name, port): self.campus.switches[name].ports[port] for name, port in ends if name != ROUTER}

    def _pick_desk(self):
        switches = self.campus.switches.items()
        desks = [(name, key) for name, switch in switches for key, port in switch.ports.items() if port.is_desk]
        return next(iter(self._find_ports([self._random.choice(desks)]).items()))

    def _pick_trunks(self):
        return {end: port.settings for end, port in self._pick_ends().items() if port.settings.is_trunk}

    def remove_vlan_from_trunks(self):
        vlan = self._random.choice(KNOWN_VLANS)
        for end, trunk in self._pick_trunks().items():
            trunk.allowed = (set(KNOWN_VLANS) if trunk.allowed is None else trunk.allowed) - {vlan}
            self.log.append(f"{end}: allowed vlan remove {vlan}")

    def replace_allowed_vlans(self):
        allowed = self._random.choice((None, set(), {NEW_VLAN}, {NEW_VLAN, MANAGEMENT}, set(ROUTED)))
        for end, trunk in self._pick_trunks().items():
            trunk.allowed = allowed
            self.log.append(f"{end}: allowed vlan {allowed}")

    def change_native_vlan(self):
        vlan = self._random.choice(KNOWN_VLANS)
        for end, trunk in self._pick_trunks().items():
            trunk.vlan = vlan
            self.log.append(f"{end}: native vlan {vlan}")

    def make_access_ports(self):
        vlan = self._random.choice((1, 10, MANAGEMENT))
        for end, trunk in self._pick_trunks().items():
            vars(trunk).update(vars(Switchport(False, vlan)))
            self._define_vlan(end[0], vlan)
            self.log.append(f"{end}: mode access, vlan {vlan}")

    def shut_links(self):
        self._shut(self._pick_ends())

    def _shut(self, ports):
        for end, port in ports.items():
            port.is_shut = True
            self.log.append(f"{end}: shutdown")

    def enable_links(self):
        for end, port in self._find_ports(end for ends in self.campus.cables for end in ends).items():
            if port.is_shut:
                port.is_shut = False
                self.log.append(f"{end}: no shutdown")

    def swap_links(self):
        """Shut the cables that have a link on one switch, and switch the spare ones on."""
        spare = [ends for ends in self.campus.cables if ends not in self.campus.list_live_cables()]
        if spare:
            device = self._random.choice(spare)[1][0]
            live = [ends[1] for ends in self.campus.list_live_cables() if ends[1][0] == device]
            self.enable_links()
            self._shut(self._find_ports(live))

    def shut_desk(self):
        end, port = self._pick_desk()
        port.is_shut = True
        self.log.append(f"{end}: shutdown")

    def edit_outer_trunk(self):
        """Shut the trunk of a host or of a switch that nobody manages, or take a VLAN off it."""
        switches = self.campus.switches.items()
        ends = [(name, key) for name, switch in switches for key, port in switch.ports.items() if port.tagged]
        ends += [near for near, _ in self.campus.unmanaged_cables]
        for end, port in self._find_ports(self._random.sample(ends, min(len(ends), 1))).items():
            if self._random.random() < 0.3:
                self._shut({end: port})
            else:
                vlan = self._random.choice((10, 20, 30, GUESTS))
                trunk = port.settings
                trunk.allowed = (set(range(1, 4095)) if trunk.allowed is None else trunk.allowed) - {vlan}
                self.log.append(f"{end}: allowed vlan remove {vlan}")

    def move_desk(self):
        end, port = self._pick_desk()
        port.settings.vlan = self._random.choice([vlan for vlan in (*KNOWN_VLANS, NEW_VLAN) if vlan != 20])
        self._define_vlan(end[0], port.settings.vlan)
        self.log.append(f"{end}: access vlan {port.settings.vlan}")

    def _define_vlan(self, name, vlan):
        """IOS creates the VLAN that an access port is given."""
        switch = self.campus.switches[name]
        if not switch.has_vlan(vlan):
            switch.vlans.add(vlan)

    def delete_vlan(self):
        name, switch = self._pick_switch()
        if switch.vlans is not None:
            vlan = self._random.choice(sorted(self._original.switches[name].vlans))
            switch.vlans.discard(vlan)
            self.log.append(f"{name}: no vlan {vlan}")

    def remove_svis(self):
        """Shut or delete one VLAN's SVI on some switches."""
        vlan = self._random.choice(ROUTED)
        owners = [name for name, switch in self.campus.switches.items() if vlan in switch.svis]
        for name in self._random.sample(owners, min(len(owners), self._random.randint(1, 2))):
            switch = self.campus.switches[name]
            if self._random.random() < 0.5:
                switch.shut_svis.add(vlan)
            else:
                switch.svis.remove(vlan)
            self.log.append(f"{name}: interface Vlan{vlan} is shut or deleted")


_WEAR = (CampusEditor.remove_vlan_from_trunks, CampusEditor.shut_links, CampusEditor.change_native_vlan)
"""A campus in use has such flaws before the change."""
_EDITS = (
    *_WEAR,
    CampusEditor.remove_vlan_from_trunks,
    CampusEditor.replace_allowed_vlans,
    CampusEditor.make_access_ports,
    CampusEditor.enable_links,
    CampusEditor.swap_links,
    CampusEditor.shut_desk,
    CampusEditor.edit_outer_trunk,
    CampusEditor.move_desk,
    CampusEditor.delete_vlan,
    CampusEditor.remove_svis,
)


def build_worn_campus(random):
    editor = CampusEditor(build_campus(random), random)
    for edit in random.choices(_WEAR, k=random.randint(0, 2)):
        edit(editor)
    return editor.campus


def make_change(campus, random):
    """Return a campus after one to four edits, and their log."""
    editor = CampusEditor(campus, random)
    while editor.campus == campus:
        for edit in random.choices(_EDITS, k=random.choice((1, 1, 2, 3, 4))):
            edit(editor)
    return editor.campus, editor.log
