$list: routing/route[prefix={prefix}]
next_hop: next-hop
