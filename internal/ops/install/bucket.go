package install

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"github.com/solotick/solotick/internal/base/awserr"
	"github.com/solotick/solotick/internal/base/wait"
)

// bucketTimeout limits the wait for a recent creation or deletion of the bucket to take effect.
const bucketTimeout = 2 * time.Minute

// defaultBucket returns the name of the code bucket. The name is predictable, so another
// account could create the bucket first. Requests guard against this with ExpectedBucketOwner.
func (a *Account) defaultBucket() string { return "solotick-" + a.caller.AccountID + "-" + a.region }

// upload stores the code in a bucket. It creates the default bucket if necessary. Any other
// bucket must already exist.
func (a *Account) upload(ctx context.Context, bucket string, code Code) error {
	a.logf("Uploading the code to s3://%s", bucket)
	for deadline := time.Now().Add(bucketTimeout); ; {
		err := a.uploadOnce(ctx, bucket, code)
		if err == nil {
			return nil
		}
		if !awserr.HasCode(err, "OperationAborted", "NoSuchBucket") || bucket != a.defaultBucket() || time.Now().After(deadline) {
			return fmt.Errorf("cannot use bucket %s: %w\nUse --bucket to select an existing bucket in %s", bucket, err, a)
		}
		if !wait.For(ctx, maxPollInterval) {
			return ctx.Err()
		}
	}
}

func (a *Account) uploadOnce(ctx context.Context, bucket string, code Code) error {
	_, err := a.buckets.HeadBucket(ctx, &s3.HeadBucketInput{Bucket: &bucket, ExpectedBucketOwner: &a.caller.AccountID})
	if awserr.HasCode(err, "NotFound", "NoSuchBucket") && bucket == a.defaultBucket() {
		in := &s3.CreateBucketInput{Bucket: &bucket} // private and encrypted by default
		if a.region != "us-east-1" {
			in.CreateBucketConfiguration = &types.CreateBucketConfiguration{LocationConstraint: types.BucketLocationConstraint(a.region)}
		}
		_, err = a.buckets.CreateBucket(ctx, in)
	}
	if err != nil && !awserr.HasCode(err, "BucketAlreadyOwnedByYou") {
		return err
	}
	for key, content := range code.objects() {
		in := &s3.PutObjectInput{Bucket: &bucket, Key: &key, Body: bytes.NewReader(content), ExpectedBucketOwner: &a.caller.AccountID}
		if _, err := a.buckets.PutObject(ctx, in); err != nil {
			return fmt.Errorf("upload %s: %w", key, err)
		}
	}
	return nil
}

// deleteBucket deletes the code from the default bucket, and then the bucket if it is empty.
func (a *Account) deleteBucket(ctx context.Context) error {
	bucket := aws.String(a.defaultBucket())
	owner := &a.caller.AccountID
	in := &s3.ListObjectsV2Input{Bucket: bucket, Prefix: aws.String(keyPrefix), ExpectedBucketOwner: owner}
	for pages := s3.NewListObjectsV2Paginator(a.buckets, in); pages.HasMorePages(); {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return err
		}
		for _, o := range page.Contents {
			if _, err := a.buckets.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: bucket, Key: o.Key, ExpectedBucketOwner: owner}); err != nil {
				return err
			}
		}
	}
	_, err := a.buckets.DeleteBucket(ctx, &s3.DeleteBucketInput{Bucket: bucket, ExpectedBucketOwner: owner})
	return err
}
