"""An empty handler."""


def handler(event: object, context: object) -> None:
    pass
