# Deploys the installation with OpenTofu or Terraform:
#
#   solotick install --output files
#   tofu init
#   tofu apply -var region=eu-west-1 -var bucket=BUCKET -var 'parameters={AlertEmail="oncall@example.com"}'
#
# To upgrade, repeat the first and last commands with the new CLI. The solotick command must be on
# PATH, and its default credentials must belong to the provider's account.

terraform {
  required_version = ">= 1.6"
  required_providers {
    aws = { source = "hashicorp/aws", version = ">= 5.0" }
  }
}

variable "region" {
  type = string
}

variable "bucket" {
  description = "Existing bucket for solotick's code, in the same account and Region"
  type        = string
}

variable "files" {
  description = "Directory that solotick install --output wrote"
  type        = string
  default     = "files"
}

# Before you set KmsKey, allow kms:Decrypt for every role that uses the lock table with its own
# policy or a permissions boundary. solotick's policy already allows it.
variable "parameters" {
  description = "Stack parameters, such as KmsKey, AlertTopic and AlertEmail. Set ExistingTable to true if an earlier installation or a failed apply left its table"
  type        = map(string)

  validation {
    condition     = lookup(var.parameters, "AlertEmail", "") != "" || lookup(var.parameters, "AlertTopic", "") != ""
    error_message = "Nobody would receive the alerts: set AlertEmail or AlertTopic."
  }
}

provider "aws" {
  region = var.region
}

locals {
  template = "${var.files}/solotick.template.json"
}

resource "aws_s3_object" "code" {
  for_each = fileset(var.files, "solotick/*.zip")
  bucket   = var.bucket
  key      = each.key # contains a digest of the file
  source   = "${var.files}/${each.key}"

  # Keep the previous code until the stack is updated, because a rollback needs it.
  lifecycle {
    create_before_destroy = true
  }
}

# Tests the lock policy, the key and a new topic from a temporary function. If a test fails, the
# stack does not change, and the next apply repeats the test.
resource "terraform_data" "verify" {
  triggers_replace = [filesha256(local.template), var.parameters]
  depends_on       = [aws_s3_object.code]

  provisioner "local-exec" {
    command = <<-EOT
      solotick install --verify-only --yes --region "$REGION" --bucket "$BUCKET" --lock-access "$ACCESS" \
        --permissions-boundary "$BOUNDARY" --kms-key "$KEY" --topic "$TOPIC"
    EOT
    environment = {
      REGION   = var.region
      BUCKET   = var.bucket
      ACCESS   = lookup(var.parameters, "LockAccess", "function")
      BOUNDARY = lookup(var.parameters, "PermissionsBoundary", "")
      KEY      = lookup(var.parameters, "KmsKey", "")
      TOPIC    = lookup(var.parameters, "AlertTopic", "")
    }
  }
}

resource "aws_cloudformation_stack" "solotick" {
  name          = "solotick" # the CLI looks for this name
  template_body = file(local.template)
  capabilities  = ["CAPABILITY_NAMED_IAM"]
  parameters    = merge(var.parameters, { CodeBucket = var.bucket })
  depends_on    = [aws_s3_object.code, terraform_data.verify]

  # A stack that failed to create must be replaced, which prevent_destroy would forbid.
  on_failure = "DELETE"

  # Remove the stack with `solotick uninstall`, which first checks that no function uses it.
  lifecycle {
    prevent_destroy = true
    ignore_changes  = [on_failure] # a change would replace an existing stack
  }
}

output "solotick" {
  description = "ARNs of the layer, the policy and the topics"
  value       = aws_cloudformation_stack.solotick.outputs
}
