name: Bug report
description: Something does not work as the manual says.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: |
        **Do not report a vulnerability here.** [SECURITY.md](../blob/HEAD/SECURITY.md) explains how to report one privately.

        **The output of `doctor` and the support bundle can name keys, users and addresses.** This issue is public, so read both first, and remove what you cannot share.
  - type: textarea
    id: problem
    attributes:
      label: What happened, and what did you expect?
      description: Include the steps that show it, and the flags of the node without their secrets.
    validations:
      required: true
  - type: textarea
    id: version
    attributes:
      label: Version
      description: The output of `webetcd --version`, and how you installed it.
      render: text
    validations:
      required: true
  - type: textarea
    id: doctor
    attributes:
      label: Output of doctor
      description: Run `webetcd doctor --endpoints HOST:PORT`, or `webetcd doctor --data-dir FOLDER` if the node does not start.
      render: text
  - type: textarea
    id: bundle
    attributes:
      label: Support bundle
      description: Attach the zip file. "Diagnose problems" in docs/monitoring.md explains how to get it.
