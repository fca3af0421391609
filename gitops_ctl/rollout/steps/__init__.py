"""The writes of a campaign, each safe to repeat: publish the plan, admit, grant, fence, settle, release, recover."""
