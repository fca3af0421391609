"""Wraps a Python function as an HCL function: checks and converts its arguments, and counts evaluation steps."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Literal, TypeAlias

from gitops_ctl.documents.nac.hcl.values import Budget, HclError, to_list, to_text

Converter: TypeAlias = Callable[[Any], Any]


def keep(value: Any) -> Any:
    """Return the value unchanged. It is the converter for a parameter of any type."""
    return value


def to_texts(value: Any) -> list[str]:
    """Convert an HCL list of strings, numbers or bools to a list of strings; raise HclError for anything else."""
    return [to_text(element) for element in to_list(value)]


@dataclass(frozen=True, slots=True)
class Builtin:
    """A callable HCL function. It checks and converts the arguments, spends steps, and calls `implementation`.

    Attributes:
        parameters: one converter for each required argument.
        rest: the converter of further arguments, if there may be any.
        cost: how much of its arguments the function reads: one element, each element, or everything nested.
    """

    implementation: Callable[..., Any]
    parameters: tuple[Converter, ...] = ()
    rest: Converter | None = None
    cost: Literal["constant", "shallow", "deep"] = "deep"

    def __call__(self, budget: Budget, arguments: list[Any]) -> Any:
        extra = len(arguments) - len(self.parameters)
        if extra < 0 or (extra and self.rest is None):
            at_least = "at least " if self.rest else ""
            raise HclError(f"takes {at_least}{len(self.parameters)} arguments, not {len(arguments)}")
        if self.cost != "constant":
            for argument in arguments:
                (budget.spend_deep if self.cost == "deep" else budget.spend_shallow)(argument)
        converters = (*self.parameters, *[self.rest or keep] * extra)
        try:
            result = self.implementation(*(convert(item) for convert, item in zip(converters, arguments, strict=True)))
        except ValueError, TypeError, ArithmeticError:
            # The text of a Python error can quote an argument, which may be a password.
            raise HclError("an argument has a value that the function does not accept") from None
        if self.cost != "constant":
            budget.spend_shallow(result)
        return result
