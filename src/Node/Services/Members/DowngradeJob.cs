using System.Globalization;
using System.Text.RegularExpressions;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Membership;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Services.Members;

/// <summary>
/// Marks the cluster as being downgraded to the previous minor version, by etcd's rules. As in etcd, the only effect is that no second downgrade can begin;
/// members of one version continue as before.
/// </summary>
internal sealed partial class DowngradeJob(EtcdStateMachine stateMachine, Proposer proposer, ResponseHeaders headers)
{
    /// <exception cref="EtcdException">The requested action is not possible.</exception>
    public async ValueTask<DowngradeResponse> ExecuteAsync(DowngradeRequest request, CallContext context)
    {
        switch (request.Action)
        {
            case DowngradeRequest.Types.DowngradeAction.Validate:
                Validate(request.Version);
                break;
            case DowngradeRequest.Types.DowngradeAction.Enable:
                await SetAsync(new DowngradeInfoSetRequest { Enabled = true, Ver = Validate(request.Version) }, context);
                break;
            case DowngradeRequest.Types.DowngradeAction.Cancel:
                if (!IsDowngrading)
                {
                    throw new EtcdException(EtcdErrors.NoInflightDowngrade);
                }

                await SetAsync(new DowngradeInfoSetRequest { Enabled = false }, context);
                break;
            default:
                throw new EtcdException(StatusCode.Unknown, "etcdserver: unknown method");
        }

        return new DowngradeResponse { Header = headers.At(stateMachine.Kv.CurrentRevision), Version = stateMachine.Membership.ClusterVersion };
    }

    /// <summary>Returns the state of the downgrade for the status of a member.</summary>
    public DowngradeInfo Describe() => new() { Enabled = IsDowngrading, TargetVersion = stateMachine.Membership.DowngradeTarget ?? "" };

    private bool IsDowngrading => !string.IsNullOrEmpty(stateMachine.Membership.DowngradeTarget);

    /// <summary>
    /// Checks whether a downgrade to this version can begin, and returns the cluster version after it. To return the same error as etcd, checks first the
    /// format, then the version, then whether a downgrade is in progress.
    /// </summary>
    private string Validate(string version)
    {
        if (!Version.TryParse(stateMachine.Membership.ClusterVersion, out Version? clusterVersion))
        {
            throw new EtcdException(EtcdErrors.ClusterVersionUnavailable);
        }

        if (VersionPattern().Match(version) is not { Success: true } match
            || !long.TryParse(match.Groups["major"].ValueSpan, NumberStyles.None, CultureInfo.InvariantCulture, out long major)
            || !long.TryParse(match.Groups["minor"].ValueSpan, NumberStyles.None, CultureInfo.InvariantCulture, out long minor))
        {
            throw new EtcdException(EtcdErrors.WrongDowngradeVersionFormat);
        }

        if (major != clusterVersion.Major || minor != clusterVersion.Minor - 1)
        {
            throw new EtcdException(EtcdErrors.InvalidDowngradeTargetVersion);
        }

        return IsDowngrading ? throw new EtcdException(EtcdErrors.DowngradeInProgress) : $"{major}.{minor}.0";
    }

    private async ValueTask SetAsync(DowngradeInfoSetRequest request, CallContext context) =>
        await proposer.ProposeAsync<EmptyResponse>(new InternalRaftRequest { DowngradeInfoSet = request }, context);

    // Matches major and minor version, or a whole semantic version.
    [GeneratedRegex(@"^(?<major>[0-9]+)\.(?<minor>[0-9]+)(\.[0-9]{1,18}(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?)?\z", RegexOptions.ExplicitCapture)]
    private static partial Regex VersionPattern();
}
