"""Publishing and withdrawing packages. None of this needs their tier."""

import repositories
from deployment import expect
from model import Package
from outcomes import choose
from repositories import FORMATS, PACKAGE
from steps import operation

INDEXES = tuple(range(4))


def choose_package(world, index, published):
    found = [
        (format, version, package)
        for format, packages in world.model.repositories.items()
        for version, package in packages.items()
        if package.published == published and not package.doubtful
    ]
    return choose(found, index)


@operation(4, killable=True, format=tuple(FORMATS), size=(150_000, 2000))
def publish(world, format, size):
    if format not in world.model.repositories:
        world.store.run("registry", "create", format, "--format", format)
        world.model.repositories[format] = {}
    number = next(world.numbers)
    version, package = f"1.0.{number}", Package(source=(number, size))
    with world.change():
        world.model.repositories[format][version] = package
        expect(world.store.send(repositories.upload(format, version, package)), 200, 201)


@operation(2, killable=True, index=INDEXES)
def unpublish(world, index):
    format, version, package = choose_package(world, index, published=True)
    with world.change():
        package.published = False
        world.store.run("registry", "unpublish", format, PACKAGE, version)


@operation(1, killable=True, index=INDEXES)
def restore_package(world, index):
    format, version, package = choose_package(world, index, published=False)
    with world.change():
        package.published = True
        world.store.run("registry", "restore", format, PACKAGE, version)
