using System.Globalization;
using System.Runtime.InteropServices;
using WebEtcd.Node.Logs;
using WebEtcd.Node.Options;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Services;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Services.Members;

/// <summary>Options of this node, where each option was set, and the resulting limits. For root.</summary>
internal sealed class NodeSettingsService(NodeOptions options, EtcdStateMachine stateMachine, INodeHealth health, Authorizer authorizer) : INodeSettingsService
{
    private static readonly Dictionary<string, int> FlagOrder = ServerFlags.Flags.Select((flag, index) => (flag.Name, index)).ToDictionary(StringComparer.Ordinal);

    public async ValueTask<NodeConfiguration> ReadAsync(CallContext context)
    {
        await authorizer.RequireRootAsync(context);
        return new NodeConfiguration([.. options.Effective().OrderBy(option => FlagOrder[option.Name]).Select(Of)], [.. ListVersions()], [.. ListLimits()]);
    }

    private static NodeSetting Of(EffectiveOption option)
    {
        Flag flag = ServerFlags.Flags[FlagOrder[option.Name]];
        return new NodeSetting(flag.Section, option.Name, option.Value, flag.IsSecret ? null : flag.Default, Of(option.Origin), option.Place, flag.Help);
    }

    private static SettingOrigin Of(OptionOrigin origin) => origin switch
    {
        OptionOrigin.Flag => SettingOrigin.Flag,
        OptionOrigin.Environment => SettingOrigin.Environment,
        OptionOrigin.File => SettingOrigin.File,
        OptionOrigin.Settings => SettingOrigin.Settings,
        _ => SettingOrigin.Default,
    };

    private IEnumerable<NodeFact> ListVersions()
    {
        yield return new NodeFact("WebEtcd", ApiVersion.WebEtcd);
        yield return new NodeFact("etcd API", ApiVersion.EtcdServer);
        yield return new NodeFact("Cluster version", health.ClusterVersion ?? "not decided yet");
        yield return new NodeFact(".NET", RuntimeInformation.FrameworkDescription);
        yield return new NodeFact("Operating system", $"{RuntimeInformation.OSDescription}, {RuntimeInformation.ProcessArchitecture.ToString().ToLowerInvariant()}");
        yield return new NodeFact("Processors", Environment.ProcessorCount.ToString(CultureInfo.InvariantCulture));
    }

    private IEnumerable<NodeFact> ListLimits()
    {
        yield return new NodeFact(
            "Store size (quota)", stateMachine.QuotaBytes > 0 ? Units.BytesOfSetting(stateMachine.QuotaBytes) : "no limit");
        yield return new NodeFact("Request size", Units.BytesOfSetting(options.Limits.MaxRequestBytes));
        yield return new NodeFact("Operations per transaction", Units.Count(options.Limits.MaxTxnOps));
        yield return new NodeFact(
            "gRPC streams per connection", Units.Count(Math.Min(options.Limits.MaxConcurrentStreams, LimitOptions.MaxCallsPerConnection)));
        yield return new NodeFact("Learners", Units.Count(options.Cluster.MaxLearners));
        yield return new NodeFact("Lifetime of an unused token", $"{Units.Count(options.Security.AuthTokenTtlSeconds)} s");
        yield return new NodeFact(
            "Log lines kept for the Logs page",
            $"{Units.Count(LogRing.LinesKept)}, and {Units.Count(LogRing.CharactersKept)} characters");
    }
}
