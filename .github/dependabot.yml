version: 2
updates:
  - package-ecosystem: nuget
    directory: /
    schedule:
      interval: weekly
    groups:
      libraries:
        patterns: ['*']
        update-types: [minor, patch]
    ignore:
      # The packages for .NET programs name the lowest versions that work.
      - dependency-name: Microsoft.Extensions.*
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
