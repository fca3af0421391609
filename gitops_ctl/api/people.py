"""The names under which a server records the people who were given access."""

from typing import Final

from gitops_ctl.api.names import GROUP

PEOPLE_NAMESPACE: Final = "gitops-ctl-people"
PERSON_LABEL: Final = f"{GROUP}/person"
ROLE_LABEL: Final = f"{GROUP}/role"
EXPIRES_ANNOTATION: Final = f"{GROUP}/expires"
