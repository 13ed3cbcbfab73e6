"""gRPC for Python with its default flow control: it enlarges its windows with SETTINGS frames while large responses wait for them."""
import collections
import concurrent.futures
import os
import time

import grpc
from etcd3.etcdrpc import rpc_pb2 as messages, rpc_pb2_grpc as services
from report import PORT

VALUES = [os.urandom(1_000_000) for _ in range(8)]
OPTIONS = [('grpc.max_receive_message_length', -1), ('grpc.use_local_subchannel_pool', 1), ('grpc.enable_http_proxy', 0)]


def connect():
    return grpc.insecure_channel('127.0.0.1:%d' % PORT, OPTIONS)


def back_up_beside_lists(_):
    """A new connection measures the bandwidth again, and so changes its settings again."""
    with connect() as channel:
        try:
            backup = services.MaintenanceStub(channel).Snapshot(messages.SnapshotRequest(), timeout=100)
            size = len(next(backup).blob)
            time.sleep(0.1)  # lets the backup use up its window
            for _ in range(3):
                listed = services.KVStub(channel).Range(messages.RangeRequest(key=b'k', range_end=b'l'), timeout=100)
                if [kv.value for kv in listed.kvs] != VALUES:
                    return 'wrong values'
            size += sum(len(part.blob) for part in backup)
            return 'whole' if size > sum(map(len, VALUES)) else 'short backup'
        except grpc.RpcError as error:
            return error.details()


with connect() as first:
    for number, value in enumerate(VALUES):
        services.KVStub(first).Put(messages.PutRequest(key=b'k%d' % number, value=value), timeout=100)
with concurrent.futures.ThreadPoolExecutor(3) as threads:
    print(dict(collections.Counter(threads.map(back_up_beside_lists, range(18)))))
