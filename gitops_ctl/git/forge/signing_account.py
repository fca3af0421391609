"""The account of the controller's token, as the owner of its commits.

A forge shows a commit as verified only if one account has both its committer's address and its key:

* GitHub: "About commit signature verification". It takes no signature of an App's own key ("Signature verification for
  bots"), and `/user` refuses an App's token.
* GitLab: `calculate_verification_status` in lib/gitlab/ssh/signature.rb.
* Gitea: services/asymkey/commit.go. An SSH key counts only after a proof that the API does not take, and it would also
  be a login. An OpenPGP key that names the account's address needs no proof.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final, Self
from urllib.parse import urlsplit

from gitops_ctl.core.json_value import JsonObject, get_int, get_str
from gitops_ctl.git.forge.address import ForgeAddress
from gitops_ctl.git.forge.errors import ForbiddenOrMissing
from gitops_ctl.git.forge.rest import RestClient, get_next_link, quote_segment
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.signatures.signing import CommitSigner

_KEY_TITLE: Final = "gitops-ctl"
_KEY_ID_LENGTH: Final = 16


@dataclass(frozen=True, slots=True)
class KeyPlace:
    """Where the accounts of one kind of forge keep their signing keys.

    Attributes:
        listed, added: the paths of the API that list the keys, and add one.
        permission: what a token needs to add one.
        page, entry: the page of the account's settings, and what a key is called there.
    """

    listed: str
    added: str
    permission: str
    page: str
    entry: str
    is_openpgp: bool = False


KEY_PLACES: Final[Mapping[str, KeyPlace]] = {
    # "REST API endpoints for SSH signing keys". Only the list by login needs no permission.
    "github": KeyPlace(
        "/users/{login}/ssh_signing_keys",
        "/user/ssh_signing_keys",
        "write access to SSH signing keys",
        "/settings/ssh/new",
        "a signing key",
    ),
    # lib/api/users.rb
    "gitlab": KeyPlace("/user/keys", "/user/keys", "the scope api", "/-/user_settings/ssh_keys", "a key for signing"),
    # routers/api/v1/user/gpg_key.go
    "gitea": KeyPlace(
        "/user/gpg_keys", "/user/gpg_keys", "the scope write:user", "/user/settings/keys", "a GPG key", is_openpgp=True
    ),
}


@dataclass(frozen=True, slots=True)
class SigningAccount:
    """An account at a forge. `email` is an address that the forge accepts as this account's."""

    address: ForgeAddress
    login: str
    email: str

    @classmethod
    async def find(cls, rest: RestClient, address: ForgeAddress) -> Self | None:
        """Return the account of the token, or None if it may not ask for one, as that of a GitHub App."""
        try:
            user = (await rest.get("/user", permission="read access to its account")).object
        except ForbiddenOrMissing:
            return None

        login = get_str(user, "login") or get_str(user, "username")
        email = get_str(user, "commit_email") or get_str(user, "email")
        if address.provider == "github" and not email:
            # It shows only a public address. "Email addresses reference" has the one that each account has.
            email = f"{get_int(user, 'id')}+{login}@users.noreply.{urlsplit(address.web_url).hostname}"
        return cls(address, login, email) if email else None

    @property
    def place(self) -> KeyPlace:
        return KEY_PLACES[self.address.provider]

    def find_person(self, policy: TrustPolicy | None) -> str:
        """Return the person of the trust policy who has this account or its address, or ""."""
        if policy is None:
            return ""
        for person in policy.people.values():
            logins = [listed.partition("#")[0].lower() for listed in person.accounts]
            if self.login.lower() in logins or self.email.lower() in person.emails:
                return person.name
        return ""

    def takes(self, key: CommitSigner) -> bool:
        """Return True if the key has the format in which this forge's keys are listed and added here."""
        return key.public.startswith("-----BEGIN PGP") == self.place.is_openpgp

    async def has_key(self, rest: RestClient, key: CommitSigner) -> bool:
        """Return True if the account is seen to have this key for signing."""
        path = self.place.listed.format(login=quote_segment(self.login))
        try:
            listed = rest.paginate(path, permission="read access to its keys", query={}, next_page=get_next_link)
            return any([_is_same_key(entry, key) async for entry in listed])
        except ForbiddenOrMissing:
            return False

    async def add_key(self, rest: RestClient, public: str) -> None:
        """Add a public key to the account. It is good for signatures only, and not for a login."""
        payload: JsonObject = {"title": _KEY_TITLE, "key": public}
        if self.place.is_openpgp:
            payload = {"armored_public_key": public}
        elif self.address.provider == "gitlab":
            payload = {**payload, "usage_type": "signing"}
        await rest.send("POST", self.place.added, payload, permission=self.place.permission)


def _is_same_key(entry: JsonObject, key: CommitSigner) -> bool:
    if key_id := get_str(entry, "key_id"):
        return key_id.upper().zfill(_KEY_ID_LENGTH) == key.fingerprint[-_KEY_ID_LENGTH:]
    return get_str(entry, "key").split()[:2] == key.public.split() and get_str(entry, "usage_type") != "auth"
