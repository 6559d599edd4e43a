# A message passes NATS and a bucket. Nothing listens for SQS and SNS.
- from:
    uri: platform-http:/in
    steps: [to: "nats:orders?{{nats}}"]
- from:
    uri: nats:orders?{{nats}}&durableName=stock
    steps: [to: "aws2-s3:reports?{{aws}}{{s3}}&keyName=a"]
- from:
    uri: aws2-s3:reports?{{aws}}{{s3}}&initialDelay=0&delay=20
    steps:
      - doTry: { steps: [to: "aws2-sqs:jobs?{{aws}}{{closed}}"], doCatch: [{ exception: [retryable], steps: [log: failed] }] }
      - doTry: { steps: [to: "aws2-sns:news?{{aws}}{{closed}}"], doCatch: [{ exception: [retryable], steps: [log: failed] }] }
