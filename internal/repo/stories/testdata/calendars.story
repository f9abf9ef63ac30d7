# Calendars without a first date, changes of the time zone, and calendars behind a job that gets a start.

== from-start-waits-for-the-printed-start
start 2027-01-06T01:50
checks 6h
job report kind=calendar unit=day first=start at="cron(0 2 * * ? *)"
until 2027-01-08T08:00
never report ..2027-01-08
copy
until 2027-01-09T03:00
once report 2027-01-05 2027-01-06 2027-01-07 2027-01-08
never report ..2027-01-04
pages report:overdue

== from-start-loses-no-day-of-failed-first-ticks
start 2027-01-06T01:50
checks 6h
job report kind=broken at="cron(0 2 * * ? *)" by=2027-12-31
until 2027-01-08T01:00
job report like=report kind=calendar unit=day first=start
until 2027-01-08T08:00
never report ..2027-01-08
solotick progress report --start-from 2027-01-05 --reason new
until 2027-01-09T03:00
once report 2027-01-05 2027-01-06 2027-01-07 2027-01-08
pages report:overdue

# The tick's cursor has the assumed start before a partition sees the calendar.
== partitioned-from-start-rejects-an-assumed-start
start 2027-01-06T09:59
checks 10m
job report kind=calendarloop unit=hour first=start partitions=2 at="cron(10 * * * ? *)" by=2027-12-31
pass 25m
never report ..01-06T10:00
says 1 "waiting for its start" solotick why report
solotick progress report --start-from 2027-01-06T08:00:00Z --reason new
pass 1h
once report 01-06T08:07..01-06T10:52
never report ..01-06T07:52

== from-start-with-a-backfill-and-a-rename
start 2027-01-06T09:59
checks 10m
job sales kind=calendar unit=hour first=start at="cron(10 * * * ? *)"
solotick progress sales --start-from 2027-01-06T09:00:00Z --reason new
pass 20m
solotick run sales --from 2027-01-06T07:00:00Z --to 2027-01-06T09:30:00Z --force --yes
remove sales
job report like=sales
pass 30m
solotick progress report --start-from sales --reason rename
pass 90m
once sales 2027-01-06T06 2027-01-06T07 2027-01-06T08 2027-01-06T09 2027-01-06T10 2027-01-06T11
never sales ..2027-01-06T05

== new-zone-names-the-first-day
start 2027-01-06T01:50
checks 12h
job report kind=calendar unit=day first=2027-01-05 calendarzone=America/New_York at="cron(0 2 * * ? *)"
until 2027-01-08T03:00
job report like=report calendarzone=Pacific/Auckland
until 2027-01-09T02:30
says 1 "first day to 2027-01-07" solotick why report
job report like=report first=2027-01-07
until 2027-01-10T03:00
once report 2027-01-05 2027-01-06 2027-01-07 2027-01-08 2027-01-09
solotick status --check
pages report:overdue

== new-zone-with-a-partition-and-a-rerun
start 2027-01-06T01:50
checks 12h
job report kind=calendar unit=day first=2027-01-05 partitions=1 calendarzone=America/New_York at="cron(0 2 * * ? *)"
solotick progress report --start-from 2027-01-05 --reason new
until 2027-01-08T03:00
job report like=report calendarzone=Pacific/Auckland first=2027-01-07
solotick run report --force --yes --tick 2027-01-08T02:00:00Z
until 2027-01-09T03:00
once report 2027-01-05 2027-01-06 2027-01-07 2027-01-08

# The second calendar is deployed after its first day has ended in a tick of the first calendar.
== late-second-calendar-moves-to-a-new-job
start 2027-01-05T14:50
checks 12h
job report kind=calendar unit=day first=2027-01-05 calendarzone=Asia/Tokyo at="cron(0 6,15 * * ? *)"
until 2027-01-07T16:00
job report like=report calendarzone=America/New_York first=2027-01-06 data=west
until 2027-01-08T06:30
says 1 "move this calendar to a new job" solotick why report
job west like=report at="cron(0 6 * * ? *)"
job report like=report calendarzone=Asia/Tokyo first=2027-01-05 data=report
until 2027-01-09T13:00
copy
until 2027-01-10T07:00
once report 2027-01-05 2027-01-06 2027-01-07 2027-01-08 2027-01-09
once west 2027-01-06 2027-01-07 2027-01-08 2027-01-09
pages report:overdue west:overdue

== final-handler-has-its-own-zone
start 2027-01-06T15:50
checks 24h
job report kind=calendar unit=day first=2027-01-05 partitions=1 finalzone=Asia/Tokyo at="cron(0 16 * * ? *)"
solotick progress report --start-from 2027-01-05 --reason new
until 2027-01-10T17:00
once report 2027-01-05 2027-01-09
once report-final 2027-01-05 2027-01-10

== unknown-reason-starts-no-downstream-calendar
start 2027-01-06T09:59
checks 10m
job import kind=rows at="cron(10 * * * ? *)"
job report kind=calendar unit=hour first=2027-01-06T05 after=import
pass 4m
says 2 'invalid --reason "launch"' solotick progress import --start-from 2027-01-06T09:00:00Z --reason launch
try solotick progress import --start-from 2027-01-06T09:00:00Z --reason new
watch 1h 20m
once report 2027-01-06T05 2027-01-06T09

== renamed-pipeline-repeats-no-period
start 2027-01-06T09:59
checks 10m
job load kind=rows at="cron(10 * * * ? *)"
job sales kind=calendar unit=hour first=2027-01-06T05 after=load
job stock kind=calendar unit=hour first=2027-01-06T05 after=load
solotick progress sales --start-from 2027-01-06T05:00:00Z --reason new
solotick progress stock --start-from 2027-01-06T05:00:00Z --reason new
solotick progress load --start-from 2027-01-06T05:00:00Z --reason new
pass 20m
remove stock sales load
job import like=load
job sales-report like=sales after=import
job stock-report like=stock after=import
pass 20m
says 2 "progress stock-report --start-from OLD_JOB" solotick progress import --start-from load --reason rename
try solotick progress import --start-from load --reason rename
solotick progress sales-report --start-from sales --reason rename
solotick progress stock-report --start-from stock --reason rename
solotick progress import --start-from load --reason rename
pass 1h
once sales 2027-01-06T05 2027-01-06T09 2027-01-06T10
once stock 2027-01-06T05 2027-01-06T09 2027-01-06T10

== calendar-added-during-a-rename-gets-its-first-period
start 2027-01-06T09:59
checks 10m
job load kind=rows at="cron(10 * * * ? *)"
solotick progress load --start-from 2027-01-06T05:00:00Z --reason new
pass 20m
remove load
job import like=load
job index kind=rows after=import
job report kind=calendar unit=hour first=2027-01-06T05 after=index
pass 20m
says 2 "If report is new, replace its OLD_JOB below with 2027-01-06T10:10:00Z --provisional" solotick progress import --start-from load --reason rename
solotick progress report --start-from 2027-01-06T10:10:00Z --provisional --reason rename
solotick progress index --start-from 2027-01-06T10:10:00Z --provisional --reason rename
solotick progress import --start-from load --reason rename
watch 80m 20m
once report 2027-01-06T05 2027-01-06T10
