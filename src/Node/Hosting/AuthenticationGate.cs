using WebEtcd.Node.Consensus;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine.Auth;

namespace WebEtcd.Node.Hosting;

/// <summary>
/// Keeps a node with --tls-secret-file from serving other machines while authentication is off, since TLS alone leaves all keys open.
/// The client port opens after all hosted services have started. A new member learns only from a quorum whether authentication is on.
/// </summary>
internal sealed partial class AuthenticationGate(
    NodeOptions options, AuthStore auth, ReadIndexCoordinator reads, FailStop failStop, TimeProvider time, ILogger<AuthenticationGate> logger)
    : IHostedService, IFindingSource
{
    private const string Remedy = "Give all members --root-password-file, or require client certificates with --client-cert-auth.";

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    private volatile bool _hasPassed;

    private string Cause => $"Authentication is off, so any machine that reaches {UrlText.Of(TlsSecretFlags.FindUrlThatNeedsUsers(options)!)} "
        + "can read and write all keys.";

    /// <exception cref="IOException">A quorum has confirmed that authentication is off.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        long warnedAt = time.GetTimestamp();
        while (!auth.IsEnabled)
        {
            string? failure = await CatchUpAsync(cancellationToken);
            if (auth.IsEnabled)
            {
                break;
            }

            // A copy gets its users from the followed cluster, at the end of its first copying.
            if (failure is null && !options.Follow.IsOn)
            {
                throw new IOException($"{Cause} {Remedy} --allow-insecure-listen accepts the open port.");
            }

            if (time.GetElapsedTime(warnedAt) >= WarningInterval)
            {
                warnedAt = time.GetTimestamp();
                StaysClosed(failure is null ? "the source cluster has not enabled it yet" : $"no quorum can confirm it ({failure})");
            }

            await Task.Delay(RetryInterval, time, cancellationToken);
        }

        _hasPassed = true;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Root can turn authentication off while the node runs.</summary>
    public IEnumerable<Finding> FindProblems() => auth.IsEnabled || !_hasPassed
        ? []
        : [new Finding(FindingLevel.Warning, FindingCodes.KeysOpen, "All keys are open to other machines", Cause, "Run: etcdctl auth enable")];

    /// <summary>Returns why this member could not catch up; null if it has.</summary>
    private async Task<string?> CatchUpAsync(CancellationToken cancellation)
    {
        try
        {
            await reads.WaitAsync(cancellation);
            return null;
        }
        catch (EtcdException error)
        {
            return failStop.HasFailed ? throw new IOException("The node failed before authentication was on.", failStop.Failure) : error.Message;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The client port stays closed until authentication is on: {Reason}. A new cluster needs --root-password-file or --client-cert-auth")]
    private partial void StaysClosed(string reason);
}
