using Google.Protobuf;
using Grpc.Core;
using WebEtcd.Shared.Errors;
using WebEtcd.Storage;
using Phase = WebEtcd.Shared.Protos.FollowTables.Types.Phase;

namespace WebEtcd.Node.Standby;

/// <summary>Repeats the leader's work on the source when it fails, and reports why it has failed.</summary>
internal sealed partial class FollowRetries(IFollowSource source, CopyCluster cluster, FollowProgressHolder progress, ILogger logger)
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(10);

    /// <summary>Asking a source that does not answer costs it nothing, and forwarded requests wait until copying goes on.</summary>
    private static readonly TimeSpan LongestReconnectPause = TimeSpan.FromSeconds(1);

    /// <summary>Repeats work that fails, with growing pauses. Ends when the call is cancelled.</summary>
    public async Task RepeatAsync(Func<CancellationToken, Task> work, Func<FollowProgress, string?, FollowProgress> report, CancellationToken cancellation)
    {
        TimeSpan pause = FirstPause;
        string? lastProblem = null;
        while (!cancellation.IsCancellationRequested)
        {
            long startedAt = cluster.Time.GetTimestamp();
            try
            {
                await work(cancellation);
            }
            catch (Exception error) when (error is FollowSourceException or EtcdException or OperationCanceledException
                or StorageException or IOException or InvalidProtocolBufferException)
            {
                if (cancellation.IsCancellationRequested)
                {
                    return;
                }

                if (error is not (EtcdException or OperationCanceledException) && error.Message != lastProblem)
                {
                    LogFailed(source.Name, error.Message);
                }

                if (error is not SourceRefusalException && error.InnerException is RpcException && pause > LongestReconnectPause)
                {
                    pause = LongestReconnectPause;
                }

                lastProblem = error.Message;
                progress.Update(now => report(now, error.Message));
            }

            // Work that went well for a while is repeated soon, and so is all work during a takeover.
            if (cluster.CurrentPhase == Phase.TakingOver || cluster.Time.GetElapsedTime(startedAt) > LongestPause)
            {
                pause = FirstPause;
            }

            await Task.Delay(pause, cluster.Time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            pause = pause * 2 < LongestPause ? pause * 2 : LongestPause;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Replication from {Source} failed; retrying: {Reason}")]
    private partial void LogFailed(string source, string reason);
}
