using WebEtcd.Node.Joining;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.DataDirectory;

namespace WebEtcd.Node.Hosting;

/// <summary>Carries out <see cref="LoneRules"/>, before any other step of a start.</summary>
internal sealed partial class LoneStart(NodeOptions options, ILogger<LoneStart> logger)
{
    private LoneVerdict _verdict;
    private JoinReason? _reason;

    private string Root => Path.GetFullPath(options.Storage.DataDir);

    private int ConfiguredSize => options.Join.IsOn ? options.Join.ClusterSize : options.Cluster.InitialCluster.DistinctBy(member => member.Name).Count();

    /// <summary>Returns the data directory to start on, which is an empty one if the member has given way.</summary>
    /// <exception cref="IOException">The member must give way, and cannot.</exception>
    public DataDirectoryOpening Pass(DataDirectoryOpening directory)
    {
        if (ConfiguredSize <= 1)
        {
            return directory;
        }

        NodeStorage storage;
        try
        {
            storage = directory.WaitForDirectory().Storage;
        }
        catch (StorageException error) when (error.IsLogElsewhere)
        {
            // The settings of the cluster have brought --wal-dir. The log of a member that gives way need not move there.
            using NodeStorage unmoved = directory.Reopen(placesLog: false).WaitForDirectory().Storage;
            return TryGiveWay(unmoved, directory) ?? directory;
        }
        catch (StorageException)
        {
            // The next step gets the same error, and knows what to do about damage.
            return directory;
        }

        return TryGiveWay(storage, directory) ?? directory;
    }

    public IFindingSource CreateFindings(MembershipStore membership) => new LoneFindings(_verdict, _reason, membership);

    private DataDirectoryOpening? TryGiveWay(NodeStorage storage, DataDirectoryOpening directory)
    {
        if (LoneMember.Read(storage) is not { } own)
        {
            return null;
        }

        JoinSettings settings = JoinSettings.Of(options) with { CanSetDataAside = RemovedData.CanSetAside(Root, Directory.GetLogicalDrives()) };
        _verdict = LoneRules.Decide(settings, ConfiguredSize, own);
        _reason = LoneRules.Explain(_verdict, settings, ConfiguredSize);
        switch (_verdict)
        {
            case LoneVerdict.GiveWay:
                storage.Dispose();
                string path = RemovedData.SetUnusedAside(directory.Disk, Root, own.Identity.MemberId);
                GivesWay(path);
                return directory.Reopen();
            case LoneVerdict.Refuse:
                storage.Dispose();
                throw new IOException($"{_reason!.Cause} {_reason.NextStep}");
            case LoneVerdict.StayAlone or LoneVerdict.StayRestored:
                bool isSplit = _verdict == LoneVerdict.StayAlone && !options.Join.IsOn;
                StaysAlone(isSplit ? LogLevel.Error : LogLevel.Warning, _reason!.Cause, _reason.NextStep);
                break;
        }

        return null;
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "This node ran alone and was never written to, so it starts anew as a member of the configured cluster. Its old files are in {Path}")]
    private partial void GivesWay(string path);

    [LoggerMessage(Message = "{Cause} What to do: {NextStep}")]
    private partial void StaysAlone(LogLevel level, string cause, string nextStep);
}
