"""The model and its data."""

import torch


def build() -> torch.nn.Module:
    """Returns a linear model."""
    return torch.nn.Linear(16, 1)


def batch() -> tuple[torch.Tensor, torch.Tensor]:
    """Returns random inputs with their sums."""
    inputs = torch.randn(256, 16)
    return inputs, inputs.sum(1, keepdim=True)
