using WebEtcd.Simulation.Tests.World;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Simulation.Tests.Joining;

/// <summary>
/// Runs one seed. Pods start in any order while faults occur and the size changes. Then all faults end, and within a time limit the declared
/// pods must be the voters of one cluster, each with every write that the cluster has acknowledged.
/// </summary>
internal sealed class JoinRun
{
    private const long PatienceUs = 240 * WorldSettings.Second;

    private readonly StatefulSet _set;

    private JoinRun(int seed, JoinPlant plant)
    {
        World = new JoinWorld(seed, JoinScenario.Draw(seed), plant, moreFlags: []);
        Writer = new KeyWriter(World);
        _set = new StatefulSet(World);
    }

    public JoinWorld World { get; }

    public KeyWriter Writer { get; }

    /// <exception cref="JoinFailure">A rule was violated.</exception>
    public static JoinRun Run(int seed, JoinPlant? plant = null)
    {
        var run = new JoinRun(seed, plant ?? new JoinPlant());
        run.World.RunSeed(seed, nameof(JoinTests), run.Run);
        return run;
    }

    private void Run()
    {
        var nemesis = new JoinNemesis(World);
        _set.Start();
        Writer.Start();
        nemesis.Start();
        if (World.Scenario.AddsForeignLearner)
        {
            new ForeignLearner(World).Start();
        }

        World.RunFor(World.Scenario.FaultsUs);
        nemesis.End();
        new Operator(World, Writer).Start();
        Recover();
        if (nemesis.TryReturnReplacedVolume())
        {
            Recover();
        }
    }

    private void Recover()
    {
        long calmUs = World.Scheduler.NowUs;
        while (!(Writer.LastSentUs > calmUs && HasDeclaredVoters()))
        {
            if (World.Scheduler.NowUs > calmUs + PatienceUs)
            {
                throw new InvalidOperationException($"after all faults the cluster does not reach its size: {DescribeMembers()}");
            }

            World.RunFor(WorldSettings.Second / 4);
        }

        foreach (Pod pod in World.Pods.Where(pod => pod.Exists))
        {
            if (Writer.FindMissingKey(pod.Host.Life!) is { } key)
            {
                throw new InvalidOperationException($"an acknowledged write is lost: {pod.Name} lacks {key}");
            }
        }
    }

    /// <summary>True when the declared pods are the only voters, and all have applied what their leader has committed.</summary>
    private bool HasDeclaredVoters()
    {
        if (!_set.IsDone || World.Leader is not { } leader || leader.Raft.IsConfChangePending)
        {
            return false;
        }

        IEnumerable<MemberRecord> members = leader.State.Membership.Members.Where(member => World.Checks.VolumeOf(member.Id) is not null);
        return members.Count() == World.DeclaredSize && World.Pods.Take(World.DeclaredSize).All(pod =>
            pod.Host.Life is { } life && leader.Conf.Voters.Contains(life.MemberId) && life.State.AppliedIndex == leader.Runtime.Consensus.Log.LastIndex);
    }

    private string DescribeMembers() => string.Join(", ", (World.Foremost?.State.Membership.Members ?? []).Select(
        member => $"{member.Name} {member.Id:x} at {member.PeerUrls[0]}{(member.IsLearner ? " (learner)" : "")}"));
}

/// <summary>A seed has violated a rule. The message says which one, and how to run the seed again.</summary>
internal sealed class JoinFailure(int seed, string test, JoinWorld world, Exception reason) : Exception(
    $"seed {seed}: {reason.Message}\n"
    + $"again with: WEBETCD_SIM_SEEDS={seed}-{seed} WEBETCD_SIM_TRACE=1 dotnet test tests/Simulation.Tests -c Release --filter FullyQualifiedName~{test}\n"
    + $"scenario: {world.Scenario}\n{string.Join('\n', world.Pods.Where(pod => pod.Host.Lives > 0))}",
    reason)
{
    /// <summary>The last events before the failure.</summary>
    public string Trace { get; } = world.Trace.Text();

    public string Violation { get; } = reason.Message;
}
