name: Wrong verdict
description: schism passed a broken system, or reported a violation that is not one.
labels: [wrong verdict]
body:
  - type: textarea
    id: output
    attributes:
      label: Command and output
      description: Paste the command and the report that it printed.
      render: text
    validations:
      required: true
  - type: textarea
    id: expected
    attributes:
      label: Expected verdict
      description: Which verdict is right, and why? Name the operations that show it, if you can.
    validations:
      required: true
  - type: textarea
    id: run
    attributes:
      label: The run or history
      description: Attach the folder of the run as a zip file, or the history that you checked. Remove private data first.
    validations:
      required: true
  - type: textarea
    id: machine
    attributes:
      label: Version and machine
      description: Paste the output of `npx schism --version` and `npx schism doctor`.
      render: text
    validations:
      required: true
