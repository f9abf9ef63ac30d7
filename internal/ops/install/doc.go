// Package install deploys and removes the installation, which serves the existing functions
// that use the solotick layer.
//
// The package keeps no local state, so every operation can be repeated after an interruption.
// It never deletes the lock table. It gives functions access to each other's locks only on
// request.
//
// # Restricted installer role
//
// There is no list of the exact actions that `solotick install` needs. To derive a policy, review
// the templates that it deploys, which are in this package's templates directory.
//
//   - The command manages CloudFormation, S3, IAM, Lambda, DynamoDB, EventBridge, Scheduler, SQS,
//     SNS, CloudWatch, Logs and the SSM parameters under /solotick/.
//   - It invokes its temporary test functions, solotick-probe-*.
//   - `solotick check --canary` also reads the stack's template and code, uses the lock table,
//     invokes the observer, and manages resources named solotick-canary-*.
//   - A permissions boundary must allow events:PutEvents and lambda:ListTags, which the observer
//     needs for alert events. For the canary, it must also allow sqs:SendMessage on
//     solotick-canary-*.
//
// # Install a build from a clone
//
// To replace a released installation with a build from a clone, pass --downgrade to `solotick
// install`.
//
// # Encrypted lock table
//
// If your KMS key encrypts the lock table:
//
//   - The lock policy already allows DynamoDB to decrypt the table for your jobs.
//   - The role that runs `solotick install` needs dynamodb:UpdateTable, and must be able to
//     describe, grant and use the key.
//   - If the key policy restricts principals or table names, allow names that start with
//     "solotick".
//   - If you install as code, upgrade solotick first, and add the key in a second deployment.
//     Otherwise the table could use the key before the upgraded permissions take effect.
//   - If you change or remove the key, keep the old key enabled until the table no longer uses it.
//   - If the key is unavailable for seven days, DynamoDB archives the table. You must then restore
//     the table. See docs/operations.md#restore-the-table.
//
// # Uninstall with old function versions
//
// A function's numbered version keeps its layer. If no alias points to that version, uninstall
// warns about it and continues. Scheduled invocations of that version then fail.
//
// # Copy locks to another Region
//
// Before you deploy a job to another Region, create its lock item (see
// docs/architecture.md#lock-item) in the new table:
//
//  1. Copy the attributes _type and tick from the old item.
//  2. Set fence to the current Unix time in milliseconds, so that new fencing tokens exceed the
//     tokens in your copied data.
package install
