"""Finds a `login local` that locks people out, or that the device refuses."""

from collections.abc import Iterator

from gitops_ctl.core.codes import ErrorCode
from gitops_ctl.core.json_value import JsonObject, get_object, get_objects
from gitops_ctl.documents.shape import ObjectDiagnostic


def check_local_logins(configuration: JsonObject) -> Iterator[ObjectDiagnostic]:
    """Yield a warning for each vty or aux line with `login_local`, if the data has AAA or has no user."""
    aaa = get_object(configuration, "aaa")
    if aaa.get("new_model") is True:
        message = "a device with aaa.new_model does not take login_local"
        hint = "use login_authentication, with a list of aaa.authentication.logins that has the method local"
    elif not aaa.get("usernames"):
        message = "login_local lets nobody in, because no user is defined"
        hint = "define one in aaa.usernames, unless the device has one already"
    else:
        return

    for kind in ("vtys", "auxes"):
        for index, line in enumerate(get_objects(configuration, "line", kind)):
            if line.get("login_local") is True:
                pointer = f"/line/{kind}/{index}/login_local"
                yield ObjectDiagnostic(ErrorCode.REFERENCE, message, pointer, hint, "warning")
