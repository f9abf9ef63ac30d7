// Package discovery finds the scheduled Lambda functions in an account and Region, and derives
// the installation's jobs from them. The observer and the CLI share it. It only reads.
//
// It finds recurring EventBridge rules and schedules whose target is a function. It does not find
// one-time schedules, universal targets, or triggers in other services or accounts.
//
// # Large accounts
//
// Each observer check searches for up to three minutes. The next check continues an unfinished
// search, and known jobs stay monitored meanwhile. The observer alarm fires if a search needs over six
// checks. We estimate that this happens at 14,000 adopted functions with schedules, or 5,000 with aliases.
//
// With 5,000 jobs, 5,000 other functions and 2,000 aliases, a search takes three checks. That
// result is from `make bench`, which does not simulate Lambda's CPU limit.
//
// # One-time schedules
//
// Each schedule takes a request to read. Commands therefore stop at a function's 500th one-time
// schedule, and can miss a recurring schedule. Name the function in the command to read them all.
//
// # Encrypted functions
//
// If your KMS key encrypts an adopted function's variables or schedule, the observer and operators
// need kms:Decrypt on that key. Without that permission:
//
//   - solotick cannot read the function's settings, so its reports assume the defaults.
//   - solotick cannot monitor the job if the schedule is encrypted.
//   - solotick cannot find the job if only an encrypted variable shows that the function uses
//     solotick, as with a Go function.
//
// # CloudTrail cost
//
// With 200 rules, the observer's polling adds about 860,000 CloudTrail events a month. They cost
// extra if you have a second trail or use CloudTrail Insights.
//
// # Denied Decrypt events in CloudTrail
//
// If your KMS key encrypts a function's variables, CloudTrail can record a denied Decrypt request
// by the observer at every check. To exclude those events from an alarm, add this to its filter:
//
//	&& ($.eventName != "Decrypt" || $.userIdentity.arn != "*/solotick-observer")
package discovery
