"""The direction of includes between the folders of one module. Part of the layer check."""

import os
from collections import defaultdict
from itertools import pairwise

from rooms import FOLDER_CYCLES, FOLDER_LAYERS


def sibling_folders(module, path, header):
    """The two folders, relative to the module, at which the paths part. None if one file is in the other's folder or above.

    The files at the top of a module both start its folders and serve them, so they are in no folder's layer.
    """
    ours, theirs = (os.path.relpath(name, module).split("/")[:-1] for name in (path, header))
    for depth, (one, other) in enumerate(zip(ours, theirs, strict=False), 1):
        if one != other:
            return "/".join(ours[:depth]), "/".join(theirs[:depth])
    return None


def way_between(includes, start, end):
    """The shortest chain of folders from one to the other, or None."""
    ways, seen = [[start]], {start}
    while ways:
        way = ways.pop(0)
        if way[-1] == end:
            return way
        for folder in sorted(includes[way[-1]] - seen):
            seen.add(folder)
            ways.append([*way, folder])
    return None


def outside_layers(module, path):
    """A message if the module has layers, and the file is in none of them."""
    layers = FOLDER_LAYERS.get(module)
    if layers and path.startswith(module + "/") and os.path.relpath(path, module).split("/")[0] not in layers:
        return f"{path}:1: put this file into a layer of {module}: {', '.join(layers)}"
    return None


def layer_problems(module, edges):
    layers = FOLDER_LAYERS[module]
    for (folder, other), where in edges.items():
        if folder in layers and other in layers and layers.index(other) > layers.index(folder):
            yield f"{where}: {module}/{folder} may not include the higher layer {other}"


def cycle_problems(module, edges):
    includes = defaultdict(set)
    for folder, other in edges:
        includes[folder].add(other)
    known = FOLDER_CYCLES.get(module, {})
    reported = set()
    for (folder, other), where in edges.items():
        way_back = way_between(includes, other, folder)
        if way_back and other not in known.get(folder, "").split() and (folder, other) not in reported:
            cycle = [folder, *way_back]
            steps = list(pairwise(cycle))
            reported.update(steps)
            yield f"{where}: a new cycle between the folders of {module}: {' -> '.join(cycle)}" + "".join(
                f"\n    {edges[step]} includes {step[1]}" for step in steps
            )


def problems(includes):
    """`includes` has a tuple (module, path, line, header) for each include within a module."""
    edges_by_module = defaultdict(dict)
    for module, path, line, header in includes:
        if folders := sibling_folders(module, path, header):
            edges_by_module[module].setdefault(folders, f"{path}:{line}")
    for module, edges in edges_by_module.items():
        yield from (layer_problems if module in FOLDER_LAYERS else cycle_problems)(module, edges)
