from typing import Any


def handler(event: dict[str, Any], context: object) -> str:
    """The test passes "fail" or the path of a file that counts runs as the event's ID."""
    instruction = event.get("id", "")
    if instruction == "fail":
        raise RuntimeError("the mail server is down")
    if instruction.startswith("/"):
        with open(instruction, "a") as runs:
            runs.write("run\n")
    return "sent"
