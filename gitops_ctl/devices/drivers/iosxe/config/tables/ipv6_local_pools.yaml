$list: ipv6/local/pool[id={name}]
start_address: start-address
prefix_length: prefix-length
group: group
