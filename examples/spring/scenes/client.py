# SPDX-License-Identifier: Apache-2.0
"""An HTTP client that retries as a careful caller does."""
import http.client
import json
import random
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from stage import HOST, PATIENCE_SECONDS, Instance, expect, wait_for


@dataclass(frozen=True)
class Answer:
    status: int  # 0: the connection failed or timed out
    body: Any = None
    replayed: bool = False

    @property
    def problem(self) -> str:
        """The word of a problem document, such as "in-progress"."""
        return str(self.body.get("type", "")).rpartition(":")[2] if isinstance(self.body, dict) else ""

    @property
    def temporary(self) -> bool:
        return self.status == 0 or self.status >= 500 or self.problem in ("in-progress", "outcome-unknown")


@dataclass(frozen=True)
class Request:
    path: str
    body: Any = None  # None makes it a GET
    headers: dict[str, str] = field(default_factory=dict)

    def send(self, port: int, timeout: float = PATIENCE_SECONDS) -> Answer:
        connection = http.client.HTTPConnection(HOST, port, timeout=timeout)
        try:
            if self.body is None:
                connection.request("GET", self.path, headers=self.headers)
            else:
                connection.request("POST", self.path, json.dumps(self.body),
                                   self.headers | {"Content-Type": "application/json"})
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
        except (OSError, http.client.HTTPException):
            return Answer(0)
        finally:
            connection.close()
        is_json = text and "json" in response.getheader("Content-Type", "")
        return Answer(response.status, json.loads(text) if is_json else text,
                      response.getheader("Idempotency-Replayed") == "true")

    def until_final(self, instances: Sequence[Instance]) -> Answer:
        """Retries at random instances until the answer is not a temporary failure."""
        def attempt() -> Answer | None:
            answer = self.send(random.choice(instances).port)
            return None if answer.temporary else answer

        return wait_for(f"a final answer to {self.path} {self.body}", attempt)

    def until_done(self, instances: Sequence[Instance]) -> Answer:
        answer = self.until_final(instances)
        expect(answer.status == 200, f"{self.path} {self.body} was refused: {answer}")
        return answer
