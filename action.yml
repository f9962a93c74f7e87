name: kmu
description: Install kmu, a local emulator for AWS CloudHSM and its command-line tools
branding:
  icon: lock
  color: blue

inputs:
  version:
    description: A release such as v1.2.3, or `latest`. The default is the release that the action's own tag points to.
    default: ''

runs:
  using: composite
  steps:
    - shell: bash
      env:
        GH_TOKEN: ${{ github.token }}
        # In a composite action, `github.action_repository` works in `env` but not in `run`.
        REPOSITORY: ${{ github.action_repository }}
        VERSION: ${{ inputs.version }}
      run: '"$GITHUB_ACTION_PATH/packaging/install-release"'
