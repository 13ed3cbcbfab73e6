namespace WebEtcd.Simulation.Tests.World;

/// <summary>Counts faults and other events, to prove that a run was not idle.</summary>
internal sealed class WorldEvents
{
    public int Crashes { get; set; }

    public int CrashesInSyncs { get; set; }

    /// <summary>Crashes of members that had applied entries which were not on their disks.</summary>
    public int CrashesAheadOfDisk { get; set; }

    public int PowerCutsOfAll { get; set; }

    public int Stops { get; set; }

    public int DiskFaults { get; set; }

    public int Pauses { get; set; }

    public int Stalls { get; set; }

    public int Partitions { get; set; }

    public int Transfers { get; set; }

    public int MembersAdded { get; set; }

    public int MembersPromoted { get; set; }

    public int MembersRemoved { get; set; }

    public int MembersReplaced { get; set; }

    /// <summary>Members that restarted on an empty disk.</summary>
    public int DisksWiped { get; set; }

    /// <summary>Members with an empty disk that the others refused.</summary>
    public int MembersRefused { get; set; }

    /// <summary>
    /// Worlds in which removed members stopped before the others knew that the removal was committed, which left those without a majority. Only an operator
    /// can repair that.
    /// </summary>
    public int OutOfVoters { get; set; }

    public int LeasesExpired { get; set; }
}
