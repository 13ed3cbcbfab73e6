using Google.Protobuf;
using WebEtcd.Node.Services.Locks;
using WebEtcd.Node.Tests.Testing;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Memory;

/// <summary>A lock puts its key first, so a later step can be refused after the call has had an effect.</summary>
public sealed class RefusedLockTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_lock_is_reported_as_refused_only_if_its_key_was_removed(bool isRemoved)
    {
        var head = new ResponseOp { ResponseRange = new RangeResponse { Kvs = { new KeyValue { Key = ByteString.CopyFromUtf8("holder") } } } };
        var entered = new TxnResponse { Header = new ResponseHeader { Revision = 5 }, Succeeded = true, Responses = { new ResponseOp(), head } };
        var keys = new FakeKeyValueService
        {
            OnRange = static (_, _) => throw new EtcdException(EtcdErrors.TooManyRequests),
            OnTxn = txn => txn.Success[0].RequestPut is not null || isRemoved ? new(entered) : throw new EtcdException(EtcdErrors.TooManyRequests),
        };
        var locks = new LockService(new LeaseQueue(keys, UnusedService.Of<IWatchService>(), UnusedService.Of<ILeaseService>()), keys);

        Task locking = locks.LockAsync(new LockRequest { Lease = 1 }, CallContext.None).AsTask();

        EtcdException error = await Assert.ThrowsAsync<EtcdException>(locking.Soon);
        Assert.Equal((isRemoved ? EtcdErrors.TooManyRequests : QueueErrors.KeyStays).Message, error.Message);
    }
}
