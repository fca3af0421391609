"""A repository and a cluster in memory, for checks of pull requests that read live objects."""

from types import SimpleNamespace

from gitops_ctl.api.names import ANNOTATION_OWNER_ID, SYSTEM_NAMESPACE
from gitops_ctl.app.checks.live_checker import LiveStateChecker
from gitops_ctl.core.clock import SystemClock
from gitops_ctl.core.errors import Forbidden
from gitops_ctl.core.ids import ObjectId
from gitops_ctl.git.source.checks.check import check_pull
from gitops_ctl.git.source.checks.model import decode_report, decode_request, encode_report, encode_request
from gitops_ctl.kube import resources
from tests.support.git.source.checks import CheckHarness, build_forge_settings
from tests.support.trust.scenario import POLICY_PATH

MANAGER = f"system:serviceaccount:{SYSTEM_NAMESPACE}:gitops-ctl-manager"
_RESOURCES = [value for value in vars(resources).values() if isinstance(value, resources.Resource)]
_RULES = [
    {"paths": [POLICY_PATH], "verbs": ["trust"], "roles": ["admin"]},
    {
        "paths": ["clusters/**"],
        "verbs": ["edit", "delete", "plan", "topology", "endpoint", "approve", "control"],
        "roles": ["admin"],
    },
    {"verbs": ["merge"], "roles": ["admin", "author"]},
]


def set_owner(obj, owner="demo/network"):
    """Return an object as a Sync of the GitSource `owner` has applied it."""
    name = ObjectId.from_object(obj)
    owner_id = f"c/{owner}/site:{name.group}/{name.kind}:{name.namespace}/{name.name}"
    annotations = {**obj["metadata"].get("annotations", {}), ANNOTATION_OWNER_ID: owner_id}
    return {**obj, "metadata": {**obj["metadata"], "uid": f"uid-{name.name}", "annotations": annotations}}


class CheckedCluster:
    """Is both the checker and the client of a `LiveStateChecker`. `denied` and `read` have plurals."""

    def __init__(self, directory):
        self.harness = CheckHarness.make(directory, rules=_RULES, **build_forge_settings(allowVerbs=["approve"]))
        self.objects = []
        self.served = list(_RESOURCES)
        self.denied = set()
        self.read = set()
        self.error = None
        self.sync_may_apply = True
        self.given = ""
        self.clock = SystemClock()

    async def check_files(self, files, **options):
        head = self.harness.head(files, signer=self.harness.team["adm"])
        return await LiveStateChecker(self, self, **options).check(self.harness.order(head))

    async def check(self, request):
        self.given = request.live_state
        return decode_report(encode_report(check_pull(decode_request(encode_request(request)))))

    async def list_all(self, path, **_options):
        resource = next(item for item in _RESOURCES if path.endswith(f"/{item.plural}"))
        self.read.add(resource.plural)
        if self.error:
            raise self.error
        if resource.plural in self.denied:
            raise Forbidden(f"cannot list {resource.plural}")
        own = [obj for obj in self.objects if obj["kind"] == resource.gvk.kind]
        return SimpleNamespace(items=[obj for obj in own if path in (resource.path(), _get_collection(resource, obj))])

    async def collect(self, path, *, keep, field_selector=None, **_options):
        listed = (await self.list_all(path)).items
        selected = (obj for obj in listed if field_selector in (None, f"metadata.name={obj['metadata']['name']}"))
        return SimpleNamespace(items=list(map(keep, selected)))

    async def find(self, path):
        collection, _, name = path.rpartition("/")
        return next((obj for obj in (await self.list_all(collection)).items if obj["metadata"]["name"] == name), None)

    async def create(self, _path, review, **_options):
        return {**review, "status": {"userInfo": {"username": MANAGER}, "allowed": self.sync_may_apply}}

    async def get(self, _path, **_options):
        return {"kind": "APIGroupDiscoveryList", "items": list(map(_describe_resource, self.served))}

    async def fetch_system_namespace(self):
        return SYSTEM_NAMESPACE


def _get_collection(resource, obj):
    return resource.path(obj["metadata"].get("namespace", ""))


def _describe_resource(resource):
    gvk = resource.gvk
    entry = {
        "resource": resource.plural,
        "responseKind": {"group": gvk.group, "version": gvk.version, "kind": gvk.kind},
        "scope": "Namespaced" if resource.namespaced else "Cluster",
        "verbs": ["get", "list"],
    }
    return {"metadata": {"name": gvk.group}, "versions": [{"version": gvk.version, "resources": [entry]}]}
