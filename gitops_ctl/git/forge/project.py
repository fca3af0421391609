"""Check a forge project before using it.

A forge keeps responding for a moved project by redirecting to whatever has the name now. Every reconcile therefore
reads the project first, and every pull request must belong to that exact repository.
"""

from gitops_ctl.git.forge.adapter import ForgeAdapter
from gitops_ctl.git.forge.errors import BaseMissing, RepositoryUnavailable
from gitops_ctl.git.forge.model import ForgeRepository, PullRequest


async def get_active_project(forge: ForgeAdapter) -> ForgeRepository:
    """Fetch the project from the forge and require it to be writable. The adapter also detects Forgejo by this call.

    Raises:
        RepositoryUnavailable: the project is archived or was moved.
    """
    project = await forge.get_repository()
    if project.archived:
        raise RepositoryUnavailable(f"the project {project.full_name} is archived and read-only")
    return project


def require_in_project(pull: PullRequest, project: ForgeRepository) -> PullRequest:
    """Return `pull` if it belongs to `project`.

    Raises:
        RepositoryUnavailable: it belongs to another repository.
    """
    if pull.base.repository != project.id:
        raise RepositoryUnavailable(
            f"for {project.full_name} (repository {project.id}) the forge returned pull request {pull.number} of "
            f"repository {pull.base.repository or 'unknown'}: the project was moved"
        )
    return pull


def add_default_branch(error: BaseMissing, project: ForgeRepository) -> BaseMissing:
    """Return a new BaseMissing error whose message also names the project's current default branch, if any."""
    known = f"the default branch of {project.full_name} is {project.default_branch} now"
    missing = f"{project.full_name} has no default branch now"
    return BaseMissing(f"{error.message}; {known if project.default_branch else missing}", subject=error.subject)
