"""The JavaScript SDK's rows. They measure a Node process that connects and does one job of sdk.mjs."""
import functools
import pathlib

from meters import command
from table import CONSTANT, LINEAR, row
from town import Person

sdk = functools.partial(row, "sdk")


def node(town, job, size=0, *person):
    return command("node", pathlib.Path(__file__).with_name("sdk.mjs"), town.url, town.id, job, size, *person)


def add(feature, usual, unit, growth, job, find_person):
    @sdk(feature, usual, unit, growth)
    def measure(town, size):
        person = find_person(town, size)
        return node(town, job, size, person.account, person.phrase)


add("pay", 100, "past operations", CONSTANT, "pay", lambda town, size: town.payer(size))
add("pay with a reference", 100, "past operations", LINEAR, "reference", lambda town, size: town.payer(size))
add("consecutive payments", 5, "payments", LINEAR, "payments", lambda town, _: Person(town))
# These two read the newest fifth of the credits that other rows have made.
add("credits, one payer", 20, "credits", LINEAR, "credits", lambda town, size: town.pair(5 * size)[1])
add("credits, many payers", 20, "credits", LINEAR, "credits", lambda town, size: town.popular(5 * size))
add("newest credits", 100, "past credits", CONSTANT, "newestCredits", lambda town, size: town.popular(size))
add("operations", 100, "operations", LINEAR, "operations", lambda town, size: town.payer(size))
add("account search", 2, "accounts", LINEAR, "accounts", lambda town, size: town.owner(size))
add("cheque write and claim", 100, "past operations", CONSTANT, "cheque", lambda town, size: town.payer(size))
add("cheque list", 1, "funded opening", LINEAR, "chequeList", lambda town, size: town.opener(size))
