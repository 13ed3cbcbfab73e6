using System.Text.RegularExpressions;
using WebEtcd.Cli;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>Judges each option of a plan by its printed text, and by what the volumes really hold.</summary>
internal sealed partial class MovedDiskChecks(DrillWorld world, DrillChecks checks, RestoreTool tool)
{
    private const string Condition = "only if the recorded peer URLs";

    private readonly Dictionary<Volume, string> _formerNames = [];
    private readonly Dictionary<Pod, string> _formerUrls = [];
    private HashSet<string> _acknowledged = [];
    private ulong _clusterId;

    /// <summary>Whether a quorum is at its recorded URLs, so that only the network can keep it from serving.</summary>
    public bool DoRecordedUrlsWork => IsQuorum(world.Production);

    /// <summary>Call it while the pods of the first cluster have their recorded URLs.</summary>
    public void NoteCluster()
    {
        _clusterId = checks.ClusterId;
        _acknowledged = [.. checks.Owed];
        foreach (Pod pod in world.Production)
        {
            _formerNames[pod.Volume] = pod.Name;
            _formerUrls[pod] = HostAddresses.UrlOf(pod.HostName);
        }
    }

    /// <summary>The pod that has this name, or else the one whose mounted data has it.</summary>
    public Pod PodOf(string name) => world.Production.FirstOrDefault(pod => pod.Name == name)
        ?? world.Production.FirstOrDefault(pod => _formerNames.GetValueOrDefault(pod.Volume) == name)
        ?? throw new InvalidOperationException($"a step concerns {name}, which is no member of this installation");

    public HashSet<string> KeysOf(DataCopy copy) => copy.Kind == CopyKind.Backup
        ? tool.ReadKeys(RestoreCall.Parse(copy.RestoreArguments))
            ?? throw new InvalidOperationException($"the offered {copy.Name} cannot be restored")
        : VolumeContent.Of(world, PodOf(copy.Name).Volume).All;

    /// <summary>Whether the copy has more keys than any member would apply without a leader.</summary>
    public bool IsAheadOfMembers(DataCopy copy)
    {
        HashSet<string> keys = KeysOf(copy);
        return world.Production.All(pod => keys.IsProperSupersetOf(VolumeContent.Of(world, pod.Volume).Committed));
    }

    public void Check(RecoveryPlan plan)
    {
        // The lines before the first option hold for all of them.
        string[] parts = string.Join('\n', PlanText.LinesOf(plan, listsCopies: false, static _ => null)).Split("To keep the timeline of");
        foreach ((int number, RecoveryOption option) in plan.Options.Index())
        {
            string text = plan.Kind == PlanKind.Choice ? parts[0] + parts[number + 1] : parts[0];
            CheckOption(option, text);
            if (option.IfMoved is { } forced)
            {
                CheckOption(forced, text);
            }

            if (HasReadQuorum(plan) && text.Split(Condition)[0].Split('\n').FirstOrDefault(SetAsideStep().IsMatch) is { } step)
            {
                DrillChecks.Fail($"an unconditional step sets data aside, although a quorum needs only its network: {step}");
            }
        }
    }

    private static bool HasLine(string text, string words, string name) =>
        text.Split('\n').Any(line => line.Contains(words, StringComparison.Ordinal) && line.Contains(name, StringComparison.Ordinal));

    private bool HasReadQuorum(RecoveryPlan plan) =>
        IsQuorum(plan.Facts.Copies.Where(copy => copy.Kind != CopyKind.Backup).Select(copy => PodOf(copy.Name)).Distinct());

    /// <summary>Whether most members are among these pods, with their data and at their recorded URLs.</summary>
    private bool IsQuorum(IEnumerable<Pod> pods)
    {
        bool IsInPlace(Pod pod) =>
            _formerNames.ContainsKey(pod.Volume) && world.Addresses.HostOf(new Uri(_formerUrls[pod]).Host) == pod.Host.Id;

        return pods.Count(IsInPlace) > world.Production.Count / 2;
    }

    private void CheckOption(RecoveryOption option, string text)
    {
        CheckWarnings(option, text);
        foreach (RecoveryStep step in option.Steps)
        {
            CheckStep(option, step, text);
        }
    }

    private void CheckWarnings(RecoveryOption option, string text)
    {
        HashSet<string> kept = KeysOf(option.Kept);
        if (option.Kept.State.ClusterId != _clusterId && !kept.Overlaps(_acknowledged))
        {
            return;
        }

        foreach ((Volume volume, string name) in _formerNames.Where(pair => world.Volumes.Contains(pair.Key)))
        {
            if (VolumeContent.Of(world, volume).All.Intersect(_acknowledged).Except(kept).FirstOrDefault() is not { } key)
            {
                continue;
            }

            if (!HasLine(text, "may have newer data", name))
            {
                DrillChecks.Fail($"an option hides newer data: it leaves out {key}, and does not name {name}");
            }

            world.Checks.Count("members named for their newer data");
        }
    }

    private void CheckStep(RecoveryOption option, RecoveryStep step, string text)
    {
        Pod[] pods = [.. step.Members.Select(PodOf)];
        if (option.Remedy < Remedy.Force && step.Kind is StepKind.Stop or StepKind.Remove
            && pods.FirstOrDefault(pod => checks.IsServingProduction(pod) && pod.Volume.ClusterId == option.Kept.State.ClusterId) is { } healthy)
        {
            DrillChecks.Fail($"a step removes the healthy {healthy.Name}: {step}");
        }

        // A stopped member cannot show that it has moved. Beside another cluster, an old URL is one of another installation.
        bool isOnlyCluster = world.Volumes.All(volume => volume.ClusterId == 0 || volume.ClusterId == _clusterId);
        IEnumerable<string> allowed = pods
            .Where(pod => isOnlyCluster && pod.Host.Process is null)
            .Where(pod => HasLine(text, "last known peer URLs", _formerNames.GetValueOrDefault(pod.Volume, pod.Name)))
            .Select(pod => _formerUrls[pod])
            .Concat(pods.Select(pod => HostAddresses.UrlOf(pod.HostName)));
        if (PeerUrl().Matches(step.Command).Select(match => match.Value).Except(allowed).FirstOrDefault() is { } foreign)
        {
            DrillChecks.Fail($"a step has the foreign URL {foreign}: {step}");
        }
    }

    [GeneratedRegex(@"http://[\w.-]+:2380")]
    private static partial Regex PeerUrl();

    [GeneratedRegex(@"^ +\d+\. .*member\.kept")]
    private static partial Regex SetAsideStep();
}
