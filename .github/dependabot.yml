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
  # The released files contain the SDK's runtime. Take a pull request as the signal to check for security fixes and to release.
  # Do not merge it for a patch: global.json names the oldest SDK that works, and builds roll forward to the newest.
  - package-ecosystem: dotnet-sdk
    directory: /
    schedule:
      interval: weekly
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
