// Parts of this file were translated from tracker.go of etcd-io/raft, and changed.
// Copyright The etcd Authors, Apache License 2.0. See NOTICE.

namespace WebEtcd.Raft;

/// <summary>The active configuration, the progress of its members, and the votes of the current election.</summary>
internal sealed class ProgressTracker(int maxInflightMessages, ulong maxInflightBytes)
{
    private readonly Dictionary<ulong, bool> _votes = [];
    private readonly Dictionary<ulong, bool> _activity = [];

    public Configuration Configuration { get; private set; } = Configuration.Empty;

    public ProgressMap Progress { get; private set; } = new();

    public IdSet Voters => Configuration.Voters;

    /// <summary>Highest index that a quorum of the voters has stored.</summary>
    public ulong Committed => Voters.CommittedIndex(Progress);

    /// <summary>True if a quorum has sent messages since the last quorum check.</summary>
    public bool QuorumActive
    {
        get
        {
            _activity.Clear();
            for (int i = 0; i < Progress.Count; i++)
            {
                if (!Progress[i].IsLearner)
                {
                    _activity[Progress[i].Id] = Progress[i].RecentActive;
                }
            }

            return Voters.Tally(_activity) == VoteResult.Won;
        }
    }

    /// <summary>
    /// Members that stay keep their progress. A new member counts as active. Otherwise the next quorum check could
    /// make the leader step down before the member has had time to answer.
    /// </summary>
    public void SetConfiguration(Configuration configuration, ulong lastIndex)
    {
        var progress = new ProgressMap();
        foreach (ulong id in configuration.Voters.List.Concat(configuration.Learners.List))
        {
            Progress member = Progress.Find(id)
                ?? new Progress(id, 0, Math.Max(lastIndex, 1), isLearner: false, NewInflights()) { RecentActive = true };
            member.IsLearner = configuration.Learners.Contains(id);
            progress.Set(member);
        }

        Configuration = configuration;
        Progress = progress;
    }

    /// <summary>Resets all progress for a new term, when the leader knows only its own log.</summary>
    public void ResetProgress(ulong self, ulong lastIndex)
    {
        for (int i = 0; i < Progress.Count; i++)
        {
            Progress member = Progress[i];
            Progress.Set(member.CopyForNewTerm(member.Id == self ? lastIndex : 0, lastIndex + 1, NewInflights()));
        }
    }

    public IReadOnlyDictionary<ulong, bool> CopyVotes() => new Dictionary<ulong, bool>(_votes);

    public void ResetVotes() => _votes.Clear();

    /// <summary>Records a member's first vote. Later votes of the member are ignored.</summary>
    public void RecordVote(ulong id, bool granted) => _votes.TryAdd(id, granted);

    public VoteResult TallyVotes() => Voters.Tally(_votes);

    private Inflights NewInflights() => new(maxInflightMessages, maxInflightBytes);
}

/// <summary>The progress of all members, ordered by id, so that iteration is deterministic.</summary>
internal sealed class ProgressMap : IAckedIndexes
{
    private readonly List<Progress> _members = [];

    public int Count => _members.Count;

    public Progress this[int position] => _members[position];

    public Progress? Find(ulong id)
    {
        int position = PositionOf(id);
        return position >= 0 ? _members[position] : null;
    }

    public void Set(Progress progress)
    {
        int position = PositionOf(progress.Id);
        if (position >= 0)
        {
            _members[position] = progress;
        }
        else
        {
            _members.Insert(~position, progress);
        }
    }

    public bool TryGetAcked(ulong voter, out ulong index)
    {
        Progress? progress = Find(voter);
        index = progress?.Match ?? 0;
        return progress is not null;
    }

    private int PositionOf(ulong id)
    {
        // Groups are small: a linear scan is faster than a binary search.
        for (int i = 0; i < _members.Count; i++)
        {
            if (_members[i].Id >= id)
            {
                return _members[i].Id == id ? i : ~i;
            }
        }

        return ~_members.Count;
    }
}
