"""Makes CloudFormation apply schedule time zones, RecursiveLoop, and TTL and recovery settings of global tables.

A metric math alarm is accepted and treated as an alarm on its first metric."""

from ministack.services import dynamodb, lambda_svc, scheduler
from ministack.services.cloudformation import provisioners


def schedule_properties(name, properties):
    schedule = scheduler._schedules[f"{properties.get('GroupName', 'default')}/{name}"]
    schedule["ScheduleExpressionTimezone"] = properties.get("ScheduleExpressionTimezone", "UTC")
    if retries := schedule["Target"].get("RetryPolicy"):  # template parameters arrive as strings
        schedule["Target"] = schedule["Target"] | {"RetryPolicy": {k: int(v) for k, v in retries.items()}}


def function_properties(name, properties):
    lambda_svc._functions[name]["recursive_loop"] = properties.get("RecursiveLoop", "Terminate")


def table_properties(name, properties):
    if ttl := properties.get("TimeToLiveSpecification"):
        dynamodb._ttl_settings[name] = {
            "TimeToLiveStatus": "ENABLED" if is_true(ttl["Enabled"]) else "DISABLED", "AttributeName": ttl["AttributeName"],
        }
    recovery = properties["Replicas"][0].get("PointInTimeRecoverySpecification") or {}
    dynamodb._pitr_settings[name] = is_true(recovery.get("PointInTimeRecoveryEnabled"))


def is_true(value):
    return value in (True, "true")


def extend_handlers(kind, apply_properties):
    """Wraps a resource type's handlers to apply the properties that they ignore."""
    handlers = provisioners._RESOURCE_HANDLERS[kind]
    create, update = handlers["create"], handlers["update"]

    def created(logical_id, properties, stack):
        name, attributes = create(logical_id, properties, stack)
        apply_properties(name, properties)
        return name, attributes

    def updated(name, old, new, stack, *rest, **more):
        name, attributes = update(name, old, new, stack, *rest, **more)
        apply_properties(name, new)
        return name, attributes

    handlers.update(create=created, update=updated)


alarm_record = provisioners._cw_metric_alarm_record


def alarm_of_one_metric(name, properties):
    if metrics := properties.get("Metrics"):
        stat = next(m["MetricStat"] for m in metrics if "MetricStat" in m)
        properties = {k: v for k, v in properties.items() if k != "Metrics"} | stat["Metric"] | {"Period": stat["Period"], "Statistic": stat["Stat"]}
    return alarm_record(name, properties)


def patch():
    provisioners._cw_metric_alarm_record = alarm_of_one_metric
    extend_handlers("AWS::Lambda::Function", function_properties)
    extend_handlers("AWS::Scheduler::Schedule", schedule_properties)
    extend_handlers("AWS::DynamoDB::GlobalTable", table_properties)
