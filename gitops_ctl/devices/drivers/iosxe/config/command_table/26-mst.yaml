spanning_tree:
  $within: spanning-tree mst configuration
  mst_name: name | {.}
  mst_revision: revision | {.}
