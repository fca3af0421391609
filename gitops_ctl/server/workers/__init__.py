"""Run the worker Pods that the manager creates as local processes, in place of a kubelet."""
