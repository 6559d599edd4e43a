apiVersion: v2
name: dromedary
description: Runs route files with Dromedary, an integration engine with transactional guarantees
type: application
version: 0.6.0
appVersion: "0.6.0"
kubeVersion: ">=1.25.0-0"
