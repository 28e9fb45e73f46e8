name: Bug
description: schism crashed, hung, left something behind, or printed something confusing.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: Please report security holes in private, as SECURITY.md describes.
  - type: textarea
    id: output
    attributes:
      label: Command and output
      description: Paste the command, its output and its exit code.
      render: text
    validations:
      required: true
  - type: textarea
    id: expected
    attributes:
      label: Expected behaviour
      description: What should have happened?
    validations:
      required: true
  - type: textarea
    id: files
    attributes:
      label: Files
      description: Attach the files that the command reads, and the folder of the run. Remove private data first.
  - type: textarea
    id: machine
    attributes:
      label: Version and machine
      description: Paste the output of `npx schism --version` and `npx schism doctor`.
      render: text
    validations:
      required: true
