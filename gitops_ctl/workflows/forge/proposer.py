"""The key and the address with which the manager signs its commits, and their place in the account at the forge."""

from base64 import b64decode
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final
from urllib.parse import urlsplit

import pysequoia
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from gitops_ctl.api.gitops.git_source import GitSource
from gitops_ctl.core.errors import GitopsError
from gitops_ctl.core.http import HttpClient
from gitops_ctl.core.json_value import EMPTY, get_object
from gitops_ctl.git.forge.address import ForgeAddress
from gitops_ctl.git.forge.settings.problems import SettingProblem
from gitops_ctl.git.forge.signing_account import SigningAccount
from gitops_ctl.kube.client import KubeClient
from gitops_ctl.kube.resources import SECRET
from gitops_ctl.trust.policy.model import TrustPolicy
from gitops_ctl.trust.signatures.signing import OPENPGP_KEY, CommitSigner, load_signer
from gitops_ctl.workflows.forge.access import ForgeAccess

PROPOSER: Final = "gitops-ctl"
SIGNED_COMMITS: Final = "signed commits"


@dataclass(frozen=True, slots=True)
class Proposer:
    """The identity that signs the manager's own commits.

    Attributes:
        secret, data: the name and the content of the key's Secret.
        account: that of the token; None if it has none.
        is_registered: the account is seen to have the key.
        person: who in the trust policy has that account. Its address would make them an author of the manager's
            commits, who cannot approve those. So it is not used.
        is_tried: an earlier run had this token, key and address. Trying again would ask the user in each run.
    """

    secret: str
    data: Mapping[str, bytes] = field(repr=False)
    key: CommitSigner
    email: str
    is_stored: bool
    account: SigningAccount | None
    is_registered: bool
    person: str = ""
    is_tried: bool = False

    @property
    def _public(self) -> str:
        """The key for the account. An OpenPGP key must name the account's address, which may be newer than the key."""
        if self.account is None or OPENPGP_KEY not in self.data or "password" in self.data:
            return self.key.public.strip()
        secret = pysequoia.Tsk.from_bytes(self.data[OPENPGP_KEY])
        certificate = secret.extract_certificate()
        if not any(f"<{self.account.email}>" in str(name) for name in certificate.user_ids):
            name = f"{PROPOSER} <{self.account.email}>"
            certificate = certificate.add_user_id(value=name, certifier=secret.certifier())
        return str(certificate).strip()

    @property
    def _new_owner(self) -> SigningAccount | None:
        """The account to which the key is to be added."""
        account = self.account
        if account is None or self.person or self.is_registered or self.is_tried:
            return None
        return account if account.email == self.email and account.takes(self.key) else None

    def describe_registration(self) -> Iterator[str]:
        if account := self._new_owner:
            yield (
                f"add the controller's public key to the token's account {account.login}, if the token may; "
                f"the forge then shows the controller's commits as signed by {account.login}"
            )

    async def register(self, access: ForgeAccess, http: HttpClient) -> SettingProblem | None:
        """Add the key to the token's account. If that is not possible, return what is left to the user."""
        if self.is_registered and self.account and self.account.email == self.email:
            return None

        message = "if the branch requires them, the forge may refuse the controller's own pull requests"
        if account := self._new_owner:
            try:
                await account.add_key(access.build_rest_client(http), self._public)
            except GitopsError as error:
                message += f", because the account {account.login} did not take its signing key: {error.message}"
            else:
                return None
        return SettingProblem(SIGNED_COMMITS, message, self.describe_fix(access.address))

    def describe_fix(self, address: ForgeAddress) -> str:
        """Return how the forge is made to verify the manager's commits."""
        account = self.account
        public = self._public
        way = "give the controller an account of its own, and run `gitops-ctl forge connect --token-file FILE`"
        if account is None:
            cause = "a GitHub App can hold no key" if address.provider == "github" else "the token shows no account"
            return f"{cause}; {way}; or add this signing key to an account with the address {self.email}:\n{public}"

        if self.person:
            return f"the token's account {account.login} is that of {self.person}; {way}"

        if address.provider == "gitea" and not account.takes(self.key):
            trust = "have the server's administrator add this signing key to TRUSTED_SSH_KEYS in [repository.signing]"
            return f"the API cannot give an account a verified SSH key; {trust}:\n{public}"

        steps = []
        if account.email != self.email:
            steps.append(f"set spec.proposer.email of the GitSource to {account.email}, the account's address")
        if not self.is_registered:
            entry = account.place.entry if account.takes(self.key) else "a GPG key"
            page = address.web_url + account.place.page
            steps.append(f"log in to the account {account.login}, and add this at {page} as {entry}:\n{public}")
        return "; ".join(steps) or f"see that the account {account.login} has confirmed its address {account.email}"


async def prepare_proposer(
    client: KubeClient, source: GitSource, access: ForgeAccess, http: HttpClient, policy: TrustPolicy | None = None
) -> Proposer | None:
    """Return the proposer with the key of an earlier run, or else a new one. None means that one was set up by hand."""
    name = f"{source.metadata.name}-forge-proposer"
    current = source.spec.proposer
    if current and current.signing_key_secret_ref.name != name:
        return None

    rest = access.build_rest_client(http)
    account = await SigningAccount.find(rest, access.address)
    nobodys = f"{PROPOSER}@{urlsplit(access.address.web_url).hostname}"
    email = current.email if current else nobodys
    person = account.find_person(policy) if account else ""
    # An address that the user has chosen stays, until a new token may belong to another account.
    if account and not person and (email == nobodys or not access.is_stored):
        email = account.email

    secret = await client.find(SECRET.path(source.metadata.namespace, name)) or EMPTY
    stored = {entry: b64decode(str(value)) for entry, value in get_object(secret, "data").items()}
    data = stored or _generate_key(email, is_openpgp=bool(account and account.place.is_openpgp))
    key = load_signer(data, subject=f"Secret/{source.metadata.namespace}/{name}")
    is_registered = bool(stored and account and await account.has_key(rest, key))
    is_tried = bool(stored and access.is_stored and current and current.email == email)
    return Proposer(name, data, key, email, bool(stored), account, is_registered, person, is_tried)


def _generate_key(email: str, *, is_openpgp: bool) -> dict[str, bytes]:
    if is_openpgp:
        return {OPENPGP_KEY: str(pysequoia.Tsk.generate(f"{PROPOSER} <{email}>")).encode()}
    private = Ed25519PrivateKey.generate().private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.OpenSSH, serialization.NoEncryption()
    )
    return {"identity": private}
