using WebEtcd.Node.Consensus;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Hosting;

/// <summary>
/// Keeps a node from serving other machines while authentication is off, since TLS alone leaves all keys open.
/// It also holds for any node whose operator has set a root password in a variable that has no effect.
/// The client port opens after all hosted services have started. A new member learns only from a quorum whether authentication is on.
/// </summary>
internal sealed partial class AuthenticationGate(
    NodeOptions options,
    EtcdStateMachine machine,
    ReadIndexCoordinator reads,
    FailStop failStop,
    TimeProvider time,
    ILogger<AuthenticationGate> logger) : IHostedService, IFindingSource
{
    private const string CertificateStep = "require client certificates with --client-cert-auth and a CA (--trusted-ca-file or --tls-secret-file)";
    private const string WaiverStep = "If only trusted programs reach the port, --allow-insecure-listen accepts it.";

    private const string StepsOfNewCluster = $"Give all members --root-password-file, or {CertificateStep}. {WaiverStep}";
    private const string StepsOfStandby = $"A standby gets its users from its source. If that has none, {CertificateStep}. {WaiverStep}";

    /// <summary>--root-password-file would lock out the present clients.</summary>
    private const string StepsOfUsedCluster = "To close the port without locking out the clients: "
        + "1. Set --allow-insecure-listen, and start the member. "
        + "2. Give the clients users ('etcdctl user add', 'etcdctl user grant-role'). "
        + "3. Add the user root, and enable authentication ('etcdctl auth enable'). "
        + "4. Remove that setting.";

    private const string RemoveVariable = $"Remove {RootPassword.IgnoredVariable} from the node's environment, since it does not enable authentication.";
    private const string MoveVariable = $"{RootPassword.IgnoredVariable} does not enable it. Put the password into a file, and give all members "
        + "that file with --root-password-file or ETCD_ROOT_PASSWORD_FILE. To run without a login, remove the variable.";

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    private volatile bool _hasPassed;

    /// <summary>A store that was never written to has revision 1.</summary>
    private bool IsUsed => machine.Kv.CurrentRevision > 1;

    private Uri? OpenUrl => TlsRules.FindUrlThatNeedsUsers(options);

    private string Cause =>
        $"Authentication is off, so any {(OpenUrl is { } url ? $"machine that reaches {UrlText.Of(url)}" : "client")} can read and write all keys.";

    private string StepsOfPort => options.Follow.IsOn ? StepsOfStandby : IsUsed ? StepsOfUsedCluster : StepsOfNewCluster;

    internal string Steps => ConfigFileAdvice.AddTo(options.Security.HasIgnoredRootPassword ? StepsOfVariable : StepsOfPort, options);

    private string StepsOfVariable => !options.Follow.IsOn && !IsUsed ? MoveVariable
        : OpenUrl is not null ? $"{RemoveVariable} {StepsOfPort}"
        : options.Follow.IsOn ? $"{RemoveVariable} A standby gets its users from its source."
        : $"{RemoveVariable} To require a login without locking out the clients, give them users, add root, and run 'etcdctl auth enable'.";

    /// <summary>With --root-password-file, the gate passes at once, because <see cref="RootLogin"/> starts before it.</summary>
    public static bool IsNeeded(NodeOptions options) => options.Security.HasIgnoredRootPassword || TlsRules.FindUrlThatNeedsUsers(options) is not null;

    /// <exception cref="IOException">A quorum has confirmed that authentication is off.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        long warnedAt = time.GetTimestamp();
        while (!machine.Auth.IsEnabled)
        {
            string? failure = await CatchUpAsync(cancellationToken);
            if (machine.Auth.IsEnabled)
            {
                break;
            }

            // A copy gets its users from the followed cluster, at the end of its first copying.
            if (failure is null && !options.Follow.IsOn)
            {
                throw new IOException($"{Cause} {Steps}");
            }

            if (time.GetElapsedTime(warnedAt) >= WarningInterval)
            {
                warnedAt = time.GetTimestamp();
                StaysClosed(failure is null ? "the source cluster has not enabled it yet" : $"no quorum can confirm it ({failure})", Steps);
            }

            await Task.Delay(RetryInterval, time, cancellationToken);
        }

        _hasPassed = true;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Root can turn authentication off while the node runs.</summary>
    public IEnumerable<Finding> FindProblems() => machine.Auth.IsEnabled || !_hasPassed || OpenUrl is null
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

    [LoggerMessage(Level = LogLevel.Warning, Message = "The client port stays closed until authentication is on: {Reason}. {Steps}")]
    private partial void StaysClosed(string reason, string steps);
}
