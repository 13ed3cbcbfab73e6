using WebEtcd.Cli;
using WebEtcd.Node.Damage;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>
/// The flags of one run of 'webetcd doctor'. It runs the product's <see cref="CopySurvey"/> and <see cref="CopyReader"/>, with the world as network and disk.
/// </summary>
/// <param name="AdvertisesLocalhost">Whether all members advertise the same client URL, so that doctor cannot find them.</param>
internal sealed record SimulatedDoctor(DrillWorld World, RestoreTool Tool, bool AdvertisesLocalhost)
{
    public IReadOnlyList<Pod> Endpoints { get; init; } = [];

    /// <summary>--data-dir. These pods must be stopped.</summary>
    public IReadOnlyList<Pod> Directories { get; init; } = [];

    public bool NamesBackups { get; init; }

    /// <summary>--backup-key-file.</summary>
    public string? KeyFile { get; init; }

    public bool Compares { get; init; }

    /// <summary>Whether the directory of a removed member has only its ID, as in the product, and not the name of its pod.</summary>
    public bool NamesRemovedById { get; init; }

    /// <summary>The copy of a running member, or else that of the pod's directory. It takes no time, and asks no quorum.</summary>
    public static DataCopy ReadCopy(DrillWorld world, Pod pod, IReadOnlyList<long> revisions)
    {
        DataCopy copy = pod.Host.Life is null
            ? DirectoryCopy.List(pod.Host.Disk, NodeSizes.Of(world.Settings), logDirectory: null, revisions).Copies[0]
            : world.CopiesOf(pod).Describe(isConfirmed: true, revisions);
        if (copy is { Kind: CopyKind.Directory, State.Damage: { } damage } && world.Damage is null)
        {
            DrillChecks.Fail($"a sound directory is called damaged: {damage}");
        }

        return copy with { Name = pod.Name };
    }

    public RecoveryPlan? Run()
    {
        var reader = new CopyReader(new DoctorOptions(), login: null, ReadFilesAsync)
        {
            Connect = url => new SimulatedRoutes(this, World.Production.FirstOrDefault(pod => pod.HostName == url.Host)),
        };
        var survey = new CopySurvey(reader)
        {
            AlwaysCompares = Compares || NamesBackups || Directories.Count > 0,
            HasProblems = Endpoints.Any(pod => pod.Host.Life is null || World.FindingsOf(pod).Any()),
        };
        return World.Plant.PlanOf(survey.RunAsync(Endpoints.Select(pod => new Uri(UrlOf(pod.HostName)))).GetAwaiter().GetResult().Plan);
    }

    /// <summary>All pods share the options of the world, which lack their own flags and client URLs.</summary>
    public DataCopy AsOfPod(Pod pod, DataCopy copy)
    {
        string HostOf(KnownMember member) => AdvertisesLocalhost ? "localhost" : new Uri(member.PeerUrls[0]).Host;

        IEnumerable<KnownMember> members = copy.State.Members
            .Select(member => member.IsStarted ? member with { ClientUrls = [UrlOf(HostOf(member))] } : member);
        MemberState state = copy.State with { Members = [.. members] };
        if (copy.Kind == CopyKind.Member)
        {
            state = state with
            {
                Joins = World.RunsWithJoin,
                HasForceFlag = pod.Restart?.Reason is not null,
                AdvertisedPeerUrls = [HostAddresses.UrlOf(pod.HostName)],
            };
        }

        string name = copy switch
        {
            { Kind: CopyKind.Directory, State.Own: { IsStarted: true } own } => own.Name,
            { Kind: CopyKind.Directory, State.Own: null } when NamesRemovedById => $"{state.MemberId:x}",
            _ => pod.Name,
        };
        return copy with { Name = name, State = World.Plant.StateOf(state) };
    }

    private static string UrlOf(string host) => $"http://{host}:2379";

    private Task<IReadOnlyList<CopyListing>> ReadFilesAsync(CopyFlags flags, IReadOnlyList<long> revisions)
    {
        List<CopyListing> listings = [new([.. Directories.Select(pod => AsOfPod(pod, ReadCopy(World, pod, revisions)))], [])];
        if (NamesBackups)
        {
            listings.Add(World.Plant.BackupsOf(Tool.ReadCopies(revisions, KeyFile), Tool, revisions));
        }

        return Task.FromResult<IReadOnlyList<CopyListing>>(listings);
    }
}
