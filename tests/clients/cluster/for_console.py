"""Four nodes for `tests/console/nodes.mjs`. It prints them as JSON, kills the node whose number it
reads, and ends with its input."""

import json
import sys
from pathlib import Path

from nodes import ROOT, Cluster

with Cluster(4) as cluster:
    cluster.announce("is offline", "leader", "drive", "retried", "prepared in advance")
    spare = Path(cluster.nodes[3].folder, "spare")
    spare.mkdir()
    description = {
        "url": f"http://127.0.0.1:{cluster.nodes[0].management}",
        "addresses": [node.address for node in cluster.nodes],
        "spare": str(spare),
        "user": {"name": ROOT.access, "password": ROOT.secret},
    }
    print(json.dumps(description), flush=True)
    for line in sys.stdin:
        cluster.nodes[int(line)].kill()
