using WebEtcd.Node.Hosting;
using WebEtcd.Node.Joining;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Joining;

/// <summary>A pod of a StatefulSet: a stable name, the size that its command declares, and a volume.</summary>
internal sealed class Pod
{
    public const string ServiceName = "peers.test";

    public Pod(SimulatedMember host, int ordinal)
    {
        Host = host;
        Ordinal = ordinal;
        Name = $"pod-{ordinal}";
        HostName = $"{Name}.{ServiceName}";
        Volume = new Volume(this);
    }

    public SimulatedMember Host { get; }

    public int Ordinal { get; }

    public string Name { get; set; }

    public string HostName { get; set; }

    /// <summary>False while the StatefulSet has too few replicas for this pod. Its volume is kept.</summary>
    public bool Exists { get; set; }

    /// <summary>--cluster-size of the next start.</summary>
    public int Size { get; set; }

    /// <summary>Without --join: the --initial-cluster that 'member add' has printed for this pod; null for a founder.</summary>
    public IReadOnlyList<Pod>? AddedTo { get; set; }

    /// <summary>Whether the next start has --force-new-cluster.</summary>
    public bool ForcesCluster { get; set; }

    /// <summary>Whether that flag stays for later starts.</summary>
    public bool KeepsForceFlag { get; set; }

    /// <summary>Whether the next start is that of a single node without the settings of the cluster, as after an installation.</summary>
    public bool RunsAlone { get; set; }

    /// <summary>The start of its last process; null before the first one.</summary>
    public MemberStart? Start { get; set; }

    /// <summary>What the last start made of the answers of other members.</summary>
    public RestartOutcome? Restart => Start?.Restart;

    public Volume Volume { get; set; }

    /// <summary>Volumes that were detached from this pod, and may come back.</summary>
    public List<Volume> Detached { get; } = [];

    /// <summary>The pod does not start before this time.</summary>
    public long DownUntilUs { get; set; }

    /// <summary>For planted bugs: damage that the next start finds when it opens the data directory.</summary>
    public DamageReport? FoundDamage { get; set; }

    /// <summary>When its process began on the present volume.</summary>
    public long StartedUs { get; set; }

    public override string ToString() => $"{Name} (size {Size}{(Exists ? "" : ", deleted")}, member {Volume.MemberId:x}) on host {Host}";
}

/// <summary>One data directory over its lifetime.</summary>
internal sealed class Volume(Pod pod)
{
    public Pod Pod { get; } = pod;

    /// <summary>Its disk while it is detached.</summary>
    public SimulatedDisk Disk { get; set; } = new();

    /// <summary>0 while it has no data of a cluster.</summary>
    public ulong ClusterId { get; set; }

    /// <summary>The member that it is, or has asked to become.</summary>
    public ulong MemberId { get; set; }

    /// <summary>Its pod has had another volume since this one was made.</summary>
    public bool WasLost { get; set; }

    /// <summary>A size was declared since this volume was made that has no room for its pod.</summary>
    public bool WasSurplus { get; set; }

    /// <summary>Its member has learned that it was removed.</summary>
    public bool KnowsRemoval { get; set; }

    /// <summary>When a node last stopped running on it.</summary>
    public long EndedUs { get; set; }

    /// <summary>It has the data of a node that ran alone, and has not been resumed with the settings of the cluster.</summary>
    public bool IsLone { get; set; }

    /// <summary>A client has sent a write to its node.</summary>
    public bool WasSentWrite { get; set; }

    /// <summary>Its node has acknowledged a write.</summary>
    public bool HasAcknowledged { get; set; }

    public bool IsMounted => Pod.Exists && Pod.Volume == this;

    /// <summary>An empty data directory, beside a folder to which data was set aside.</summary>
    public static Volume WithFolder(Pod pod, string folder)
    {
        var disk = new SimulatedDisk();
        disk.CreateDirectory(Path.Combine(NodeSizes.DataDirectory, "member"));
        disk.CreateDirectory(Path.Combine(NodeSizes.DataDirectory, folder));
        return new Volume(pod) { Disk = disk.Restart(0, CrashStyle.KeepAll) };
    }
}
