"""Plans the write to one device: what to send, what is owned, and what to restore. All functions are pure.

Start with `diff.compute_plan`, which plans a write, and `review.WriteReview`, which judges its result. These terms
are used throughout:

- The desired tree is rendered from Git, and the observed tree is read from the device.
- A node is declared if the desired tree has it.
- A node is owned if the ownership record has it, because it was declared at an earlier write (`ownership`).
- An original is what the device had before the first write to a node (`originals`).
- A form is what the device shows in place of what was sent (`forms`). `review` finds forms after a write.
- A node is atomic if the data describes it as a whole, such as one line of an access list.
- A section is a top-level node. It is settled if an earlier plan found nothing to do in it (`settled`).
- A trail is the nodes from below the root down to one node (`overlay`).
"""
