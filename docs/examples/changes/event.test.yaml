process: event
jobs: {collect_info: {}, reserve_restaurant: {}, advertise: {}, register: {}, bill: {}}
steps:
  - expect: {waitingAt: [invite], skipped: [register]}
  - job: invite
expect: {path: [join, register, bill]}
