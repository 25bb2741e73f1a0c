process: reminders
files: {templates: .}
start: {day: "2027-03-01"}
jobs:
  reminded.open:
    result:
      rows: [{id: 7, name: Müller & Söhne, address: "Hafenweg 7\n20457 Hamburg", email: buchhaltung@example.com}]
  overdue:
    result:
      rows:
        - {number: R-1, due: "2027-01-31", amount: 3000, paid: 0}
        - {number: R-2, due: "2027-02-14", amount: 131.5, paid: 100}
  thalweg:mail: {}
expect:
  variables:
    outputs: {reminded: [{customer: 7, total: 3031.5, problem: null}]}
  sent:
    thalweg:mail:
      with.subject: Zahlungserinnerung vom 01.03.2027
      with.text: |
        Guten Tag Müller & Söhne,

        bitte überweisen Sie 3.031,50 €
        bis Montag, 15. März 2027. Die Einzelheiten stehen im Anhang.
