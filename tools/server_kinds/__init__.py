# SPDX-License-Identifier: Apache-2.0
"""The servers that tools/servers can start. Each module lists its single servers in KINDS and its groups in GROUPS."""
import importlib
import pkgutil
from collections.abc import Callable
from typing import Any

KINDS: dict[str, Callable[..., Any]] = {}
GROUPS: dict[str, Callable[..., Any]] = {}

for _found in pkgutil.iter_modules(__path__):
    _module = importlib.import_module(f"{__name__}.{_found.name}")
    KINDS.update(getattr(_module, "KINDS", {}))
    GROUPS.update(getattr(_module, "GROUPS", {}))
