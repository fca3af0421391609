"""Kinds of the cisco.vk API groups."""
