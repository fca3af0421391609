"""The demos: each has a story, a world and a repository; what they share stands beside them."""
