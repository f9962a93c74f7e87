#!/usr/bin/python3
"""Drives a program's prompt with pexpect, at the typing speeds that scripts use.

Usage: drive_prompt.py exact|loose PROGRAM [ARGUMENT...]
With `exact`, only the echoed line and the response may appear between two prompts.
"""
import io
import sys
import time

import pexpect

PROMPT = r"Command:\s*$"
RESPONSE = "No user has logged-in"

exact = sys.argv[1] == "exact"
seen = io.StringIO()
shell = pexpect.spawn(sys.argv[2], sys.argv[3:], encoding="utf-8", timeout=120)
shell.logfile_read = seen
# Disable pexpect's default delay before each send.
shell.delaybeforesend = None


def at_once(line):
    shell.send(line + "\r")


def key_by_key(line, delay=0.0):
    for key in line + "\r":
        shell.send(key)
        time.sleep(delay)


def slowly(line):
    key_by_key(line, 0.02)


shell.expect(PROMPT)
lines = 0
for send in (at_once, key_by_key, slowly):
    for pause in (0, 0.2):
        time.sleep(pause)
        send("loginStatus")
        # Fails if the prompt is redrawn before the response.
        assert shell.expect([PROMPT, RESPONSE]) == 1, (send, shell.before)
        before = shell.before
        shell.expect(PROMPT)
        if exact:
            assert before.split() == ["loginStatus"], before
            assert "\x1b" not in before + shell.before, (before, shell.before)
            assert shell.before.split() == [], shell.before
        lines += 1

# Type ahead, without waiting for the prompt.
shell.send("getHSMInfo\r")
time.sleep(0.1)
shell.send("loginStatus\rloginStatus\r")
for response in ("Firmware", RESPONSE, RESPONSE):
    shell.expect(response)
    shell.expect("Command:")
    lines += 1

slowly("loginHSM -u CU -s example_user -hpswd")
shell.expect("password: $")
shell.send("example_pwd\r")
assert shell.expect(["Command:", "SUCCESS"]) == 1, shell.before
assert not exact or "*" not in shell.before, shell.before
shell.expect(PROMPT)
at_once("exit")
shell.expect(pexpect.EOF)
shell.close()
prompts = seen.getvalue().count("Command:")
assert prompts == lines + 2, (prompts, lines, seen.getvalue())
assert "example_pwd" not in seen.getvalue().partition("Command:")[2]
print("status", shell.exitstatus)
