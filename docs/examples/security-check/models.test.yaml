jobs: {invite: {}, register: {}, bill: {}}
tests:
  - name: the usual ceremony
    process: award_ceremony
    expect: {path: [invite, register, bill]}
  - name: the secure one checks its guests before the bill
    process: Security_Ceremony_Service
    jobs: {security_check: {}}
    expect: {path: [register, security_check, bill]}
