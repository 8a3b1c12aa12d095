# Each IAM resource. Another step changes those that can be changed.

variable "endpoint" { type = string }
variable "step" { type = number }

provider "aws" {
  region                  = "us-east-1"
  skip_metadata_api_check = true
  max_retries             = 1
  endpoints {
    iam = var.endpoint
    sts = var.endpoint
  }
  default_tags {
    tags = { "step-${var.step}" = "yes" }
  }
}

locals {
  # The provider does not plan the new ARN of a user whose path changes.
  user_arn = "${split("/", aws_iam_user.app.arn)[0]}${aws_iam_user.app.path}${aws_iam_user.app.name}"

  policy = jsonencode({
    Version   = "2012-10-17"
    Statement = [{ Effect = "Allow", Action = "s3:*", Resource = "arn:aws:s3:::data/${var.step}/*" }]
  })
}

resource "aws_iam_user" "app" {
  name          = "app"
  path          = "/${var.step}/"
  force_destroy = true
}

resource "aws_iam_access_key" "app" {
  user   = aws_iam_user.app.name
  status = var.step == 1 ? "Active" : "Inactive"
}

resource "aws_iam_user_login_profile" "app" {
  user = aws_iam_user.app.name
}

resource "aws_iam_group" "app" {
  name = "app"
  path = "/${var.step}/"
}

resource "aws_iam_user_group_membership" "app" {
  user   = aws_iam_user.app.name
  groups = [aws_iam_group.app.name]
}

resource "aws_iam_policy" "app" {
  name        = "app"
  path        = "/apps/"
  description = "For the app"
  policy      = local.policy
}

resource "aws_iam_role" "app" {
  name                 = "app"
  description          = "Step ${var.step}"
  max_session_duration = 3600 * var.step
  assume_role_policy = jsonencode({
    Version = "2012-10-17"
    Statement = [{
      Sid       = "Step${var.step}"
      Effect    = "Allow"
      Action    = "sts:AssumeRole"
      Principal = { AWS = local.user_arn }
    }]
  })
}

resource "aws_iam_user_policy" "app" {
  user   = aws_iam_user.app.name
  policy = local.policy
}

resource "aws_iam_user_policy_attachment" "app" {
  user       = aws_iam_user.app.name
  policy_arn = aws_iam_policy.app.arn
}

resource "aws_iam_group_policy" "app" {
  group  = aws_iam_group.app.name
  policy = local.policy
}

resource "aws_iam_group_policy_attachment" "app" {
  group      = aws_iam_group.app.name
  policy_arn = aws_iam_policy.app.arn
}

resource "aws_iam_role_policy" "app" {
  role   = aws_iam_role.app.name
  policy = local.policy
}

resource "aws_iam_role_policy_attachment" "app" {
  role       = aws_iam_role.app.name
  policy_arn = aws_iam_policy.app.arn
}
