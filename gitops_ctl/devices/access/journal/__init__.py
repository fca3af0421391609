"""A worker's on-disk journal of claims. A claim records that a request that changes a device may have been sent."""
