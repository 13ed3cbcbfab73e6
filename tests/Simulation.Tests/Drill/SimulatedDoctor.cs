using WebEtcd.Node.Damage;
using WebEtcd.Node.Hosting;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>
/// The flags of one run of 'webetcd doctor'. It runs the product's <see cref="CopySurvey"/>, with the world as network and disk.
/// </summary>
/// <param name="AdvertisesLocalhost">Whether all members advertise the same client URL, so that doctor cannot find them.</param>
internal sealed record SimulatedDoctor(DrillWorld World, RestoreTool Tool, bool AdvertisesLocalhost) : ICopyReader
{
    public IReadOnlyList<Pod> Endpoints { get; init; } = [];

    /// <summary>--data-dir. These pods must be stopped.</summary>
    public IReadOnlyList<Pod> Directories { get; init; } = [];

    public bool NamesBackups { get; init; }

    public bool Compares { get; init; }

    /// <summary>The copy of a running member, or else that of the pod's directory.</summary>
    public static DataCopy ReadCopy(DrillWorld world, Pod pod, IReadOnlyList<long> revisions)
    {
        if (pod.Host.Life is not { Runtime: NodeRuntime node })
        {
            CopyListing stored = DirectoryCopy.List(pod.Host.Disk, NodeSizes.Of(world.Settings), logDirectory: null, revisions);
            return stored.Copies[0] with { Name = pod.Name };
        }

        var running = new RunningCopies(
            world.Options, node.Consensus.Divergence, node.State.Machine, node.Consensus.State, node.Headers,
            node.Peers.Transport, world.BackupsOf(pod)!);
        DataCopy copy = running.ListAsync(readsBackups: false, revisions, CancellationToken.None).GetAwaiter().GetResult().Copies[0];

        // All pods share the options of the world, which lack their own flags.
        MemberState state = copy.State with { Joins = world.RunsWithJoin, HasForceFlag = pod.Restart?.Reason is not null };
        return copy with { Name = pod.Name, State = state };
    }

    public RecoveryPlan? Run()
    {
        var survey = new CopySurvey(this)
        {
            AlwaysCompares = Compares || NamesBackups || Directories.Count > 0,
            HasProblems = Endpoints.Any(pod => pod.Host.Life is null || World.FindingsOf(pod).Any()),
        };
        return survey.RunAsync(Endpoints.Select(pod => new Uri(UrlOf(pod.Name)))).GetAwaiter().GetResult().Plan;
    }

    public Task<MemberReply> AskAsync(MemberAddress address, bool readsBackups, IReadOnlyList<long> revisions)
    {
        Pod? pod = World.Production.FirstOrDefault(pod => pod.Name == address.Url.Host);
        if (pod?.Host.Life is not null)
        {
            var listing = new CopyListing([Read(pod, revisions), .. readsBackups ? Tool.ReadCopies(revisions) : []], []);
            return Task.FromResult(new MemberReply(address, pod.Name, listing));
        }

        return Task.FromResult(pod?.Host.Applicant is ApplicantProcess { Reason: not null }
            ? MemberReply.Without(address, pod.Volume.ClusterId == 0 ? Absence.Empty : Absence.Waiting, "it waits", pod.Name)
            : MemberReply.Without(address, Absence.Silent, "connection refused"));
    }

    public Task<IReadOnlyList<CopyListing>> ReadFilesAsync(IReadOnlyList<long> revisions) => Task.FromResult<IReadOnlyList<CopyListing>>(
        [new CopyListing([.. Directories.Select(pod => Read(pod, revisions)), .. NamesBackups ? Tool.ReadCopies(revisions) : []], [])]);

    private static string UrlOf(string name) => $"http://{name}:2379";

    /// <summary>Simulated members have no client port, and so publish no client URL.</summary>
    private DataCopy Read(Pod pod, IReadOnlyList<long> revisions)
    {
        DataCopy copy = ReadCopy(World, pod, revisions);
        IEnumerable<KnownMember> members = copy.State.Members
            .Select(member =>
                member.IsStarted ? member with { ClientUrls = [UrlOf(AdvertisesLocalhost ? "localhost" : member.Name)] } : member);
        return copy with { State = World.Plant.StateOf(copy.State with { Members = [.. members] }) };
    }
}
