name: Feature request
description: Suggest a system, a workload, a fault, a checker or another improvement.
labels: [enhancement]
body:
  - type: textarea
    id: goal
    attributes:
      label: Goal
      description: What do you want to test, and what stops you today?
    validations:
      required: true
  - type: textarea
    id: sources
    attributes:
      label: Sources
      description: Link the system's documented guarantees, a paper, or a bug that schism should find.
