"""What every package needs: errors, clocks, canonical JSON, Git objects and confined processes.

Start at `errors`: the type of an error decides whether it is retried, and `codes` numbers them. `repository` reads and
fetches Git objects, and `sandbox` runs what users wrote in a confined child process. Nothing here imports another
package of gitops-ctl.
"""
