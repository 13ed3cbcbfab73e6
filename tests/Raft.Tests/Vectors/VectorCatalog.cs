namespace WebEtcd.Raft.Tests.Vectors;

/// <summary>The test vectors of etcd-io/raft 3.7.0, by file name. tests/README.md gives their numbers.</summary>
internal static class VectorCatalog
{
    private const string JointConsensus = "The core has no joint consensus.";
    private const string SeveralSteps = "A change has exactly one step.";
    private const string StorageMessages = "The core hands out batches, and has no storage messages.";
    private const string ForgetLeader = "The core has no call that makes a follower forget its leader.";

    public static IReadOnlyList<string> Applicable { get; } =
    [
        "campaign",
        "campaign_learner_must_vote",
        "checkquorum",
        "confchange_v1_add_single",
        "confchange_v1_remove_leader_stepdown",
        "confchange_v2_add_single_auto",
        "heartbeat_resp_recovers_from_probing",
        "lagging_commit",
        "majority_commit",
        "majority_vote",
        "prevote",
        "prevote_checkquorum",
        "probe_and_replicate",
        "replicate_pause",
        "simple_idempotency",
        "single_node",
        "slow_follower_after_compaction",
        "snapshot_succeed_via_app_resp",
        "snapshot_succeed_via_app_resp_behind",
    ];

    /// <summary>Each vector that does not apply, with the reason.</summary>
    public static IReadOnlyDictionary<string, string> NotApplicable { get; } = new Dictionary<string, string>
    {
        ["async_storage_writes"] = StorageMessages,
        ["async_storage_writes_append_aba_race"] = StorageMessages,
        ["confchange_disable_validation"] = "A leader always validates changes. " + JointConsensus,
        ["confchange_v1_remove_leader"] = "A removed leader always steps down.",
        ["confchange_v2_add_double_auto"] = JointConsensus,
        ["confchange_v2_add_double_implicit"] = JointConsensus,
        ["confchange_v2_add_single_explicit"] = JointConsensus,
        ["confchange_v2_replace_leader"] = JointConsensus,
        ["confchange_v2_replace_leader_stepdown"] = JointConsensus,
        ["forget_leader"] = ForgetLeader,
        ["forget_leader_prevote_checkquorum"] = ForgetLeader,
        ["forget_leader_read_only_lease_based"] = "Reads never rely on a lease. " + ForgetLeader,
        ["joint_autoleave"] = JointConsensus,
        ["joint_commit"] = JointConsensus,
        ["joint_idempotency"] = JointConsensus,
        ["joint_learners_next"] = JointConsensus,
        ["joint_safety"] = JointConsensus,
        ["joint_vote"] = JointConsensus,
        ["simple_promote_demote"] = SeveralSteps,
        ["simple_safety"] = SeveralSteps,
        ["update"] = SeveralSteps,
        ["zero"] = SeveralSteps,
    };

    /// <summary>
    /// False for the three cases of majority_commit and majority_vote that no member can reach:
    /// two have no voters, and in one the sole voter refuses to vote for itself.
    /// </summary>
    public static bool Applies(Command command) =>
        command.Text is not ("committed" or "vote" or "vote cfg=(1) votes=(n)");
}
