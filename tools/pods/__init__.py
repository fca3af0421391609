"""Run the image and the chart in real Pods: `make test-pods`."""
