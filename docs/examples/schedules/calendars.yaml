# Public holidays, as data: thalweg schedules apply calendars.yaml
# A test compares both with the Python package "holidays" for 2020 to 2040.
calendars:
  de-by:
    description: Bavaria, with Assumption Day as in most of its towns
    workdays: [MON, TUE, WED, THU, FRI]
    holidays:
      - {name: Neujahr, yearly: 01-01}
      - {name: Heilige Drei Könige, yearly: 01-06}
      - {name: Karfreitag, easter: -2}
      - {name: Ostermontag, easter: 1}
      - {name: Erster Mai, yearly: 05-01}
      - {name: Christi Himmelfahrt, easter: 39}
      - {name: Pfingstmontag, easter: 50}
      - {name: Fronleichnam, easter: 60}
      - {name: Mariä Himmelfahrt, yearly: 08-15}
      - {name: Tag der Deutschen Einheit, yearly: 10-03}
      - {name: Allerheiligen, yearly: 11-01}
      - {name: Erster Weihnachtstag, yearly: 12-25}
      - {name: Zweiter Weihnachtstag, yearly: 12-26}
  us-federal:
    description: Federal holidays of the United States
    workdays: [MON, TUE, WED, THU, FRI]
    holidays:
      - {name: New Year's Day, yearly: 01-01, observed: nearest-weekday}
      - {name: Martin Luther King Jr. Day, yearly: "01-MON#3"}
      - {name: Washington's Birthday, yearly: "02-MON#3"}
      - {name: Memorial Day, yearly: 05-MONL}
      - {name: Juneteenth, yearly: 06-19, fromYear: 2021, observed: nearest-weekday}
      - {name: Independence Day, yearly: 07-04, observed: nearest-weekday}
      - {name: Labor Day, yearly: "09-MON#1"}
      - {name: Columbus Day, yearly: "10-MON#2"}
      - {name: Veterans Day, yearly: 11-11, observed: nearest-weekday}
      - {name: Thanksgiving Day, yearly: "11-THU#4"}
      - {name: Christmas Day, yearly: 12-25, observed: nearest-weekday}
