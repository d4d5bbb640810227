# SPDX-License-Identifier: GPL-2.0-or-later
"""Judges whether Systole's account of an incident agrees with the applications' log. All times are in seconds."""
import dataclasses
import itertools
import re

UNDISTURBED = 0.5  # the longest time between two writes if all is well
NOTICED = 10  # the status shows an outage that lasts so long
STALE = 3  # it may still show one that ended so long ago
MAILED = 3  # an outage that lasts so long causes a mail, unless it was requested
LENGTH = r"(?:less than )?(?:[\d.]+ (?:h|min|s)\b ?)+"
JARGON = r"(?i)\b(unpromoted|promoted|demoted|db-clone|ocf:|fail count|unclean|another instance|127\.83\.)"


@dataclasses.dataclass
class Account:
    writes: list  # when the incident began, when each write was acknowledged, and when it ended
    statuses: list  # (asked, answered, whether it showed an outage)
    headlines: list
    page_headlines: list
    page_outages: list  # (least, most)
    subjects: list  # of the mails

    @property
    def gaps(self):
        return list(itertools.pairwise(self.writes))

    @property
    def pause(self):
        return max(end - begin for begin, end in self.gaps)


def seconds(text):
    if text.startswith("less"):
        return 0
    return sum(float(number) * {"h": 3600, "min": 60, "s": 1}[unit]
               for number, unit in re.findall(r"([\d.]+) (h|min|s)", text))


def outages_in(headline):
    """Returns the least and the most seconds of each outage in "db was out of service for 2.1 s, vip for 2.3 s", or in
    "clients waited 1.1 s"."""
    part = re.search("(out of service|clients waited).*", headline)
    found = re.findall(rf"(?:for|waited) (?:between ({LENGTH})and )?({LENGTH})", part[0] if part else "")
    return [(seconds(least or most), seconds(most)) for least, most in found]


def longest(outages):
    return max(outages, key=lambda each: each[1], default=(0, 0))


def judge_times(account, is_planned, is_brief, tolerance):
    """Yields (source, "missed" or "invented", details)."""
    gaps = [(begin, end) for begin, end in account.gaps if end - begin > UNDISTURBED or is_brief]
    told = [each for line in account.headlines for each in outages_in(line)]
    for source, (least, most) in (("events", longest(told)), ("page", longest(account.page_outages))):
        if not least - tolerance <= account.pause <= most + tolerance:
            yield source, "missed" if account.pause > most else "invented", f"{least:.1f} to {most:.1f} s"
        elif most > 0 and not gaps:
            yield source, "invented", "no application was disturbed"
    alarms = [(asked, answered) for asked, answered, is_out in account.statuses if is_out]
    for asked, answered in alarms:
        if not any(begin - tolerance <= answered and asked <= end + STALE + tolerance for begin, end in gaps):
            yield "status", "invented", f"{asked - account.writes[0]:.1f} s after the begin"
            break
    for begin, end in gaps:
        seen = [(asked, is_out) for asked, answered, is_out in account.statuses if begin < asked and answered < end]
        if seen and seen[-1][0] > begin + NOTICED + tolerance and not any(is_out for _, is_out in seen):
            yield "status", "missed", f"in {len(seen)} samples"
    is_mailed = any("SERVICE" in each and "as far as" not in each for each in account.subjects)
    if is_mailed and not gaps:
        yield "mails", "invented", account.subjects
    if account.pause > MAILED + tolerance and not is_planned and not is_mailed:
        yield "mails", "missed", account.subjects


def judge_words(account, is_planned, headline):
    """Yields (source, fault, details). A planned request has no other headline than the expected ones."""
    fits = [bool(re.search(headline, each)) for each in account.headlines]
    if headline and not (any(fits) and (all(fits) or not is_planned)):
        yield "events", "another story", headline
    for each in account.headlines:
        if re.search(f"{JARGON}|still out of service" + "|failed|lost|problem|out of service" * is_planned, each):
            yield "events", "wrong words", each
    if account.page_headlines != account.headlines:
        yield "page", "another story", account.page_headlines
    if is_planned and account.subjects:
        yield "mails", "false alarm", account.subjects
    if account.subjects and "OUT OF SERVICE" in account.subjects[-1]:
        yield "mails", "no all-clear", account.subjects
