using System.Security.Cryptography;
using Grpc.Core;
using WebEtcd.Client.Calls;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Client;

/// <inheritdoc/>
internal sealed class MaintenanceCalls(CallRunner runner) : IEtcdMaintenance
{
    public async Task<EtcdStatus> GetStatusAsync(string endpoint, CancellationToken cancellationToken)
    {
        StatusRequest request = new();
        return EtcdStatus.Of(await runner.RunAsync(
            Operation.Repeatable("Status"), (member, options) => member.Maintenance.StatusAsync(request, options).ResponseAsync, cancellationToken, member: runner.Endpoints.GetByAddress(endpoint)).ConfigureAwait(false));
    }

    public Task DefragmentAsync(string endpoint, CancellationToken cancellationToken)
    {
        DefragmentRequest request = new();
        return runner.RunAsync(
            Operation.Once("Defragment"), (member, options) => member.Maintenance.DefragmentAsync(request, options).ResponseAsync, cancellationToken, Timeout.InfiniteTimeSpan, runner.Endpoints.GetByAddress(endpoint));
    }

    public async Task<IReadOnlyList<EtcdAlarm>> ListAlarmsAsync(CancellationToken cancellationToken)
    {
        AlarmRequest request = new() { Action = AlarmRequest.Types.AlarmAction.Get };
        AlarmResponse answer = await runner.RunAsync(
            Operation.Local("Alarm"),
            (endpoint, options) => endpoint.Maintenance.AlarmAsync(request, options).ResponseAsync,
            cancellationToken).ConfigureAwait(false);
        return [.. answer.Alarms.Select(alarm => new EtcdAlarm(alarm.MemberID, Enum.IsDefined((EtcdAlarmKind)alarm.Alarm) ? (EtcdAlarmKind)alarm.Alarm : EtcdAlarmKind.Unknown))];
    }

    public Task ClearAlarmAsync(EtcdAlarm alarm, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(alarm);
        AlarmRequest request = new() { Action = AlarmRequest.Types.AlarmAction.Deactivate, MemberID = alarm.MemberId, Alarm = (AlarmType)alarm.Kind };
        return runner.WriteAsync("Alarm", (endpoint, options) => endpoint.Maintenance.AlarmAsync(request, options), cancellationToken);
    }

    public async Task SaveSnapshotAsync(Stream destination, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(destination);
        using AsyncServerStreamingCall<SnapshotResponse> call = await StartSnapshotAsync(cancellationToken).ConfigureAwait(false);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        ReadOnlyMemory<byte> part;
        bool hasNextPart;
        do
        {
            part = call.ResponseStream.Current.Blob.Memory;
            await destination.WriteAsync(part, cancellationToken).ConfigureAwait(false);
            hasNextPart = await ReadNextPartAsync(call, cancellationToken).ConfigureAwait(false);
            if (hasNextPart)
            {
                hash.AppendData(part.Span);
            }
        }
        while (hasNextPart);
        // The last part is the checksum of all parts before it.
        if (!part.Span.SequenceEqual(hash.GetHashAndReset()))
        {
            throw IncompleteSnapshot(null);
        }
    }

    private static async Task<bool> ReadNextPartAsync(AsyncServerStreamingCall<SnapshotResponse> call, CancellationToken cancellationToken)
    {
        try
        {
            return await call.ResponseStream.MoveNext(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error) when (CallFaults.IsFault(error))
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw IncompleteSnapshot(error);
        }
    }

    private static EtcdException IncompleteSnapshot(Exception? error) => new(EtcdErrorKind.Unavailable, "the connection ended before the snapshot was complete", error);

    // The call can move to another member until the first part has arrived.
    private Task<AsyncServerStreamingCall<SnapshotResponse>> StartSnapshotAsync(CancellationToken cancellationToken)
    {
        SnapshotRequest request = new();
        return runner.RunAsync(
            Operation.Local("Snapshot"),
            async (endpoint, options) =>
            {
                AsyncServerStreamingCall<SnapshotResponse> call = endpoint.Maintenance.Snapshot(request, options.WithCancellationToken(cancellationToken));
                try
                {
                    return await call.ResponseStream.MoveNext(options.CancellationToken).ConfigureAwait(false)
                        ? call
                        : throw new RpcException(new Status(StatusCode.Unavailable, "the member ended the call without an answer"));
                }
                catch
                {
                    call.Dispose();
                    throw;
                }
            },
            cancellationToken);
    }
}
