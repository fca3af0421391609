"""The idempotent writes of a rollout: plan, admit, grant, fence, settle, release and recover."""
