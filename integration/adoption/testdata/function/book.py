import os
from pathlib import Path
from typing import Any


def handler(event: dict[str, Any], context: object) -> None:
    """Appends the day of its tick to a file."""
    with open(Path(os.environ["TEST_DIR"], os.environ["AWS_LAMBDA_FUNCTION_NAME"]), "a") as days:
        days.write(event["time"][:10] + "\n")
