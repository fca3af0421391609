"""libyang 2 as a strict validator of a whole configuration: types, choices, references, `must` and `when`."""

import ctypes
from copy import deepcopy
from ctypes import POINTER, byref, c_char_p, c_int, c_uint32, c_void_p

from lxml import etree

from gitops_ctl.devices.access.netconf.reply import BASE
from gitops_ctl.devices.drivers.iosxe.config.roots import list_roots
from tools.conformance.yang_copies import YangModules

_CTX_DISABLE_SEARCHDIR_CWD = 0x10
_CTX_EXPLICIT_COMPILE = 0x80
_FORMAT_XML = 1
_PARSE_ONLY = 0x010000
_PARSE_STRICT = 0x020000
_PARSE_NO_STATE = 0x080000
_VALIDATE_NO_STATE = 0x1
_VALIDATE_PRESENT = 0x2
_TYPE_RPC = 1
_LOG_STORE_LAST = 0x06

_SIGNATURES = {
    "ly_log_options": (c_uint32, [c_uint32]),
    "ly_ctx_new": (c_int, [c_char_p, ctypes.c_uint16, POINTER(c_void_p)]),
    "ly_ctx_load_module": (c_void_p, [c_void_p, c_char_p, c_char_p, POINTER(c_char_p)]),
    # A `struct lys_module` starts with two pointers: its context and its name.
    "ly_ctx_get_module_implemented_ns": (POINTER(c_char_p), [c_void_p, c_char_p]),
    "ly_ctx_compile": (c_int, [c_void_p]),
    "ly_errmsg": (c_char_p, [c_void_p]),
    "ly_errpath": (c_char_p, [c_void_p]),
    "lyd_parse_data_mem": (c_int, [c_void_p, c_char_p, c_int, c_uint32, c_uint32, POINTER(c_void_p)]),
    "ly_in_new_memory": (c_int, [c_char_p, POINTER(c_void_p)]),
    "ly_in_free": (None, [c_void_p, ctypes.c_uint8]),
    "lyd_parse_op": (c_int, [c_void_p, c_void_p, c_void_p, c_int, c_int, POINTER(c_void_p), c_void_p]),
    "lyd_validate_op": (c_int, [c_void_p, c_void_p, c_int, c_void_p]),
    "lys_find_path": (c_void_p, [c_void_p, c_void_p, c_char_p, ctypes.c_uint8]),
    "ly_ctx_destroy": (None, [c_void_p]),
    "lyd_free_all": (None, [c_void_p]),
}


def list_top_nodes(root: etree._Element) -> list[etree._Element]:
    """Return copies of the top-level elements for `native` of IOS-XE, or for the `config` of another driver."""
    return list(deepcopy(root)) if root.tag == f"{BASE}config" else list_roots(root)


class LibyangValidator:
    """The modules with their features, compiled once (about ten seconds)."""

    def __init__(self, modules: YangModules) -> None:
        self._library = library = ctypes.CDLL("libyang.so.2")
        for name, (result, arguments) in _SIGNATURES.items():
            function = getattr(library, name)
            function.restype = result
            function.argtypes = arguments
        library.ly_log_options(_LOG_STORE_LAST)
        self._context = c_void_p()
        options = _CTX_DISABLE_SEARCHDIR_CWD | _CTX_EXPLICIT_COMPILE
        if library.ly_ctx_new(bytes(modules.directory), options, byref(self._context)):
            raise RuntimeError(f"libyang cannot read {modules.directory}")
        for module in modules.load_order:
            names = [name.encode() for name in modules.features.get(module, ("*",))]
            if not library.ly_ctx_load_module(
                self._context, module.encode(), None, (c_char_p * (len(names) + 1))(*names)
            ):
                raise RuntimeError(f"libyang cannot load {module}: {self._describe_error()}")
        if library.ly_ctx_compile(self._context):
            raise RuntimeError(f"libyang cannot compile the modules: {self._describe_error()}")

    def close(self) -> None:
        self._library.ly_ctx_destroy(self._context)

    def find_error(self, native: etree._Element) -> str | None:
        """Return the first violation in a complete `<native>` tree (not an edit), or None if it is valid."""
        return self._validate(native, _PARSE_STRICT | _PARSE_NO_STATE, _VALIDATE_NO_STATE | _VALIDATE_PRESENT)

    def find_node_error(self, native: etree._Element) -> str | None:
        """Return the first node, key or value that the modules do not have. Rules between nodes are not applied."""
        return self._validate(native, _PARSE_ONLY | _PARSE_STRICT | _PARSE_NO_STATE, 0)

    def find_state_error(self, root: etree._Element) -> str | None:
        """Return the first violation in a tree of operational data: names, types, keys, duplicates and `when`."""
        return self._validate(root, _PARSE_STRICT, _VALIDATE_PRESENT)

    def find_filter_error(self, subtree: etree._Element, above: str = "") -> str | None:
        """Return the first node of a subtree filter that the modules lack."""
        name = etree.QName(subtree)
        module = self._library.ly_ctx_get_module_implemented_ns(self._context, (name.namespace or "").encode())
        if not module:
            return f"no node {above}/{name}"
        path = f"{above}/{module[1].decode()}:{name.localname}"
        if not self._library.lys_find_path(self._context, None, path.encode(), 0):
            return f"no node {path}"
        return next(filter(None, (self.find_filter_error(child, path) for child in subtree)), None)

    def find_rpc_error(self, request: etree._Element) -> str | None:
        """Return the first violation in the input of an RPC."""
        library = self._library
        source = c_void_p()
        tree = c_void_p()
        text = etree.tostring(request, encoding="utf-8", with_tail=False)
        library.ly_in_new_memory(text, byref(source))
        failed = library.lyd_parse_op(self._context, None, source, _FORMAT_XML, _TYPE_RPC, byref(tree), None)
        failed = failed or library.lyd_validate_op(tree, None, _TYPE_RPC, None)
        library.lyd_free_all(tree)
        library.ly_in_free(source, 0)
        return self._describe_error() if failed else None

    def _validate(self, root: etree._Element, parse_options: int, validate_options: int) -> str | None:
        tree = c_void_p()
        text = b"".join(etree.tostring(top, encoding="utf-8", with_tail=False) for top in list_top_nodes(root))
        failed = self._library.lyd_parse_data_mem(
            self._context, text, _FORMAT_XML, parse_options, validate_options, byref(tree)
        )
        self._library.lyd_free_all(tree)
        return self._describe_error() if failed else None

    def _describe_error(self) -> str:
        parts = (self._library.ly_errmsg(self._context), self._library.ly_errpath(self._context))
        return " ".join(part.decode(errors="replace") for part in parts if part)
