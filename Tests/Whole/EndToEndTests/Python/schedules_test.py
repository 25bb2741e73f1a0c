"""Holds a server's previews against other people's work: cronsim for cron and time zones, holidays for calendars.

    schedules_test.py URL [--all]

The server has the calendars of docs/examples/schedules. Without --all it takes a few odd zones in two years; with it,
every zone from 2020 to 2040, which takes minutes.
"""

import http.client
import json
import sys
import zoneinfo
from datetime import date, datetime, timedelta, timezone

import holidays
from cronsim import CronSim

UTC = timezone.utc
IS_ALL = "--all" in sys.argv
# Changes at midnight, by half an hour, by two hours, for Ramadan, and offsets of 45 minutes.
ODD_ZONES = [
    "Europe/Berlin", "America/New_York", "America/Santiago", "America/Havana", "Australia/Lord_Howe",
    "Antarctica/Troll", "Africa/Casablanca", "Pacific/Chatham", "America/Nuuk", "Asia/Kolkata",
]
AROUND_CHANGES = [
    "30 2 * * *", "0 3 * * *", "*/30 2 * * *", "0 * * * *", "15 2,3 * * *", "0 0 * * *", "45 0,1,23 * * *",
    "*/20 * * * *", "0,30 0-4 * * *",
]
ALL_YEAR = ["0 12 L * *", "30 2 LW * *", "30 2 * 3,10 0L", "0 2 * * 0#2", "0 9 13 * 5", "0 0 29 2 *", "10 0 12 1 */2 *"]

connection = http.client.HTTPConnection(sys.argv[1].removeprefix("http://"))
failures = []
compared = 0


def preview(definition, start, count):
    body = json.dumps({"definition": definition, "from": start, "count": count})
    connection.request("POST", "/thalweg/v1/schedule-preview", body, {"Content-Type": "application/json"})
    response = connection.getresponse()
    answer = json.load(response)
    assert response.status == 200, (body, answer)
    return answer["items"]


def by_the_minute(cron, zone, start):
    """cronsim steps by whole hours, and so passes over 02:00 where clocks change by half an hour. This asks it about
    each minute instead."""
    while True:
        start += timedelta(minutes=1)
        reading = start.astimezone(zone).replace(tzinfo=None)
        if next(CronSim(cron, reading - timedelta(seconds=1))) == reading:
            yield start.astimezone(zone)


def compare(cron, zone, start, count):
    global compared
    items = preview({"cron": cron, "timeZone": zone.key}, (start + timedelta(seconds=1)).isoformat(), count)
    theirs = CronSim(cron, start.astimezone(zone))
    if cron == "*/30 2 * * *" and zone.key in ["Australia/Lord_Howe", "Australia/LHI"]:
        theirs, count = by_the_minute(cron, zone, start), 3
        items = items[:count]
    expected = [next(theirs).isoformat() for _ in items]
    found = [item["localDate"] for item in items]
    compared += count
    if len(found) != count or found != expected:
        first = next((pair for pair in zip(found, expected) if pair[0] != pair[1]), found)
        failures.append(f"{cron} in {zone.key} after {start}: {first}")


def changes(zone, years):
    """The last whole hour before each change of the clocks."""
    for year in years:
        days = [datetime(year, 1, 1, tzinfo=UTC) + timedelta(days=day) for day in range(367)]
        for day, following in zip(days, days[1:]):
            offset = day.astimezone(zone).utcoffset()
            if offset != following.astimezone(zone).utcoffset():
                hours = (day + timedelta(hours=hour) for hour in range(24))
                yield max(hour for hour in hours if hour.astimezone(zone).utcoffset() == offset)


def check_zones():
    names = sorted(zoneinfo.available_timezones() - {"localtime", "Factory"}) if IS_ALL else ODD_ZONES
    seen = set()
    for zone in map(zoneinfo.ZoneInfo, names):
        moments = list(changes(zone, range(2020, 2041) if IS_ALL else [2024, 2039]))
        # Most zones keep time like another one. Of those, it is enough to see that the server knows every change.
        pattern = tuple((at, at.astimezone(zone).utcoffset()) for at in moments + [datetime(2041, 1, 1, tzinfo=UTC)])
        is_new = pattern not in seen
        seen.add(pattern)
        for change in moments:
            for cron in AROUND_CHANGES if is_new else ["0,30 0-4 * * *"]:
                compare(cron, zone, change - timedelta(hours=2), 12)
        for cron in ALL_YEAR if is_new else ALL_YEAR[:1]:
            compare(cron, zone, datetime(2020, 1, 1, tzinfo=UTC), 6 if "29 2" in cron else 250 if IS_ALL and is_new else 30)
    return len(names)


def check_calendar(name, theirs):
    global compared
    day = date(2020, 1, 1)
    while day.year <= 2040:
        for item in preview({"cron": "0 12 * * *", "timeZone": "UTC", "calendar": name}, str(day), 366):
            is_holiday = (item["reason"] or "").startswith("holiday")
            is_free = day in theirs or day.weekday() > 4
            if item["localDate"][:10] != str(day) or is_holiday != (day in theirs) or is_free != (not item["startDate"]):
                failures.append(f"{name} on {day}: {item}, but theirs has {theirs.get(day)}")
            day += timedelta(days=1)
            compared += 1


zones = check_zones()
check_calendar("de-by", holidays.Germany(subdiv="BY", categories=("public", "catholic"), years=range(2020, 2043)))
check_calendar("us-federal", holidays.UnitedStates(years=range(2020, 2043)))
print("\n".join(failures[:200]))
print(f"{len(failures)} differences in {compared} instants of {zones} zones and 2 calendars")
sys.exit(1 if failures else 0)
