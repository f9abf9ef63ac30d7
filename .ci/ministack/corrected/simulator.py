"""Makes the IAM policy simulator evaluate the condition keys in the request."""

from ministack.core import iam_evaluator
from ministack.core.responses import get_region
from ministack.services import iam

DECISIONS = {"Allow": "allowed", "Deny": "explicitDeny"}

extract = iam._extract_simulate_params


def members(params, name, field=""):
    """The values of name.member.1, name.member.2 and so on."""
    number = 1
    while value := iam._p(params, f"{name}.member.{number}{field}"):
        yield value
        number += 1


def extract_with_context(params):
    actions, resource = extract(params)
    context = {}
    for number, key in enumerate(members(params, "ContextEntries", ".ContextKeyName"), 1):
        context[key.lower()] = list(members(params, f"ContextEntries.member.{number}.ContextKeyValues"))
    return actions, (resource, context)


def results(actions, target, principal, account, policies):
    resource, context = target
    found = ""
    for action in actions:
        request = iam_evaluator.EvalContext(
            principal_arn=principal, principal_type="AssumedRole", principal_account=account, action=action,
            resource_arn=resource, region=get_region(), secure_transport=True, service_context=context,
        )
        decision = DECISIONS.get(iam_evaluator.evaluate(request, policies).decision, "implicitDeny") if policies else "implicitDeny"
        found += (
            f"<member><EvalActionName>{action}</EvalActionName><EvalResourceName>{resource}</EvalResourceName>"
            f"<EvalDecision>{decision}</EvalDecision></member>"
        )
    return found


def patch():
    iam._extract_simulate_params = extract_with_context
    iam._build_simulate_results_real = results
