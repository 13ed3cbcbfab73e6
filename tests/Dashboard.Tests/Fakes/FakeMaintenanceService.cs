using Google.Protobuf;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Observation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Services;

namespace WebEtcd.Dashboard.Tests.Fakes;

/// <summary>Moves the leader in the view of the observer. Pages do not call the methods that throw <see cref="NotSupportedException"/>.</summary>
internal sealed class FakeMaintenanceService(FakeObserver observer) : IMaintenanceService
{
    private long _sizeBytes = 8 << 20;

    /// <summary>When set, all calls throw it.</summary>
    public EtcdError? Failure { get; set; }

    /// <summary>A backup fails before its end.</summary>
    public bool FailsHalfway { get; set; }

    public ValueTask<MoveLeaderResponse> MoveLeaderAsync(MoveLeaderRequest request, CallContext context)
    {
        if (Failure is not null)
        {
            throw new EtcdException(Failure);
        }

        observer.Publish(observer.Current with
        {
            Members = [.. observer.Current.Members.Select(member => member with
            {
                Raft = member.Raft with { Role = member.MemberId == request.TargetID ? "leader" : "follower", LeaderId = request.TargetID, Progress = [] },
            })],
        });
        return ValueTask.FromResult(new MoveLeaderResponse());
    }

    public ValueTask<StatusResponse> StatusAsync(StatusRequest request, CallContext context) => new(new StatusResponse { DbSize = _sizeBytes });

    /// <summary>Lists the alarms of the view, or ends one.</summary>
    public ValueTask<AlarmResponse> AlarmAsync(AlarmRequest request, CallContext context)
    {
        AlarmMember MessageOf(AlarmView alarm) => new() { MemberID = alarm.MemberId, Alarm = Enum.Parse<AlarmType>(alarm.Type, ignoreCase: true) };
        if (request.Action == AlarmRequest.Types.AlarmAction.Deactivate)
        {
            AlarmMember ended = new() { MemberID = request.MemberID, Alarm = request.Alarm };
            observer.Publish(observer.Current with { Alarms = [.. observer.Current.Alarms.Where(alarm => !MessageOf(alarm).Equals(ended))] });
        }

        return ValueTask.FromResult(new AlarmResponse { Alarms = { observer.Current.Alarms.Select(MessageOf) } });
    }

    public ValueTask<DefragmentResponse> DefragmentAsync(DefragmentRequest request, CallContext context)
    {
        _sizeBytes = Failure is null ? 6 << 20 : throw new EtcdException(Failure);
        return ValueTask.FromResult(new DefragmentResponse());
    }

    public ValueTask<HashResponse> HashAsync(HashRequest request, CallContext context) => throw new NotSupportedException();

    public ValueTask<HashKVResponse> HashKvAsync(HashKVRequest request, CallContext context) => Failure is null
        ? ValueTask.FromResult(new HashKVResponse { Hash = 0x0badcafe, HashRevision = request.Revision == 0 ? 913 : request.Revision, CompactRevision = 2 })
        : throw new EtcdException(Failure);

    public ValueTask<DowngradeResponse> DowngradeAsync(DowngradeRequest request, CallContext context) => throw new NotSupportedException();

    /// <summary>Two parts and their checksum; the first names the caller.</summary>
    public async IAsyncEnumerable<SnapshotResponse> SnapshotAsync(SnapshotRequest request, CallContext context)
    {
        await Task.CompletedTask;
        if (Failure is not null)
        {
            throw new EtcdException(Failure);
        }

        yield return new SnapshotResponse { Blob = ByteString.CopyFromUtf8($"for {context.Token} at {context.Origin?.Way} {context.Origin?.Address};"), RemainingBytes = 4 };
        if (FailsHalfway)
        {
            throw new EtcdException(StatusCode.Internal, "the disk is gone");
        }

        yield return new SnapshotResponse { Blob = ByteString.CopyFromUtf8("data") };
        yield return new SnapshotResponse { Blob = ByteString.CopyFrom(new byte[32]) };
    }
}
