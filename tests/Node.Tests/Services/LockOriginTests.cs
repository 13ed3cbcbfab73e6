using Google.Protobuf;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Tests.Services;

public sealed class LockOriginTests
{
    [Fact]
    [Trait(Gate.Trait, Gate.Only)]
    public async Task The_origin_of_a_lock_is_recorded()
    {
        await using AuthNode node = await AuthNode.StartAsync();
        var caller = new CallContext { Origin = new CallOrigin(ChangeSource.Grpc, "10.0.0.7", "tester/1") };
        LockResponse taken = await node.Get<ILockService>().LockAsync(new LockRequest { Name = ByteString.CopyFromUtf8("door") }, caller);
        ChangeOrigin? origin = node.Get<IChangeLogService>().OriginOf(taken.Header.Revision);
        Assert.Equal((ChangeSource.Grpc, "10.0.0.7", "tester/1"), (origin?.Way, origin?.Address, origin?.Client));
    }
}
