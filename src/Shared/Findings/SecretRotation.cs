using WebEtcd.Shared.Observation;

namespace WebEtcd.Shared.Findings;

/// <summary>Where a cluster stands with its secret file, and what the operator does next.</summary>
/// <param name="Command">The command of the next step; null while the cluster is not ready for one.</param>
public sealed record SecretRotation(RotationState State, string Title, string Cause, string NextStep, string? Command = null)
{
    private const string Copy = "and copy secret.pem to all members.";
    private const string Afterwards = "clients need the new ca.pem, and the old CA must be removed from key stores and browsers.";

    /// <summary>A step is offered only when every member has reported the step before it.</summary>
    public static SecretRotation Of(IReadOnlyList<MemberView> members)
    {
        if (members.All(member => member.Secret.Stage == SecretStage.None))
        {
            return new SecretRotation(RotationState.Unused, "", "", "");
        }

        return FindDifference([.. members.Where(member => member.Reachable)])
            ?? FindUnchecked([.. members.Where(member => !member.Reachable)])
            ?? FindRotationStep(members)
            ?? FindMoveStep(members)
            ?? new SecretRotation(
                RotationState.Settled,
                "All members have the same secret file",
                "Each member issues and renews its own certificates."
                    + (members[0].Secret.Generations[0].Number > 1 ? " The members cannot verify the final part of the last rotation: "
                        + $"{Afterwards}" : ""),
                $"Rotate the secret before it expires, and whenever a copy of it may have leaked. To begin, run this command {Copy}",
                "webetcd tls rotate trust DIR");
    }

    /// <summary>A missing member has a finding of its own, so it counts here only during a rotation.</summary>
    internal static IEnumerable<Finding> FindingsOf(ClusterView view)
    {
        SecretRotation rotation = Of(view.Members);
        bool isRotating = view.Members.Any(member => member is { Reachable: true, Secret.Stage: SecretStage.Trusting or SecretStage.Switched });
        if (rotation.State is RotationState.Unused or RotationState.Settled || (rotation.State == RotationState.Unchecked && !isRotating))
        {
            return [];
        }

        FindingLevel level = rotation.State is RotationState.Conflicting or RotationState.WithdrawalMissing
            ? FindingLevel.Warning
            : FindingLevel.Advice;
        string nextStep = rotation.Command is null ? rotation.NextStep : $"{rotation.NextStep} The command is: {rotation.Command}";
        return [new Finding(level, FindingCodes.SecretFile, rotation.Title, rotation.Cause, nextStep)];
    }

    private static SecretRotation? FindDifference(MemberView[] reachable)
    {
        MemberView[] holders = [.. reachable.Where(member => member.Secret.Stage != SecretStage.None)];
        IGrouping<int, (MemberView Member, GenerationView Generation)>? split = holders
            .SelectMany(member => member.Secret.Generations, (member, generation) => (Member: member, Generation: generation))
            .GroupBy(pair => pair.Generation.Number)
            .FirstOrDefault(same => same.DistinctBy(pair => pair.Generation.Id).Count() > 1);
        if (split is not null)
        {
            IEnumerable<string> sides = split.GroupBy(pair => pair.Generation.Id, pair => pair.Member).Select(ClusterFindings.NamesOf);
            return new SecretRotation(
                RotationState.Conflicting,
                "The members have different secret files",
                $"Generation {split.Key} was created more than once. One is on {string.Join(", and another on ", sides)}.",
                "Choose one secret.pem, and copy it to all members. Run each step of a rotation on one copy only.");
        }

        if (holders.Length < reachable.Length)
        {
            return new SecretRotation(
                RotationState.FileMissing,
                "Not all members have the secret file",
                $"--tls-secret-file is missing on {ClusterFindings.NamesOf(reachable.Except(holders))}.",
                "Add the flag and restart, one member at a time. Leave the URLs and the other TLS flags as they are until "
                    + "all members have it.");
        }

        MemberView? furthest = holders.MaxBy(ProgressOf);
        MemberView[] behind = [.. holders.Where(member => ProgressOf(member) < ProgressOf(furthest!))];
        return behind.Length == 0 ? FindMissingWithdrawal(holders) : new SecretRotation(
            RotationState.Copying,
            "Not all members have the newest secret file",
            $"The file on {ClusterFindings.NamesOf(behind)} is older than that on {furthest!.NameOrId()}.",
            $"Copy the secret.pem of {furthest.NameOrId()} to {ClusterFindings.NamesOf(behind)} before the next step. No restart is needed.");
    }

    /// <param name="holders">All have the same generations.</param>
    private static SecretRotation? FindMissingWithdrawal(MemberView[] holders)
    {
        string[] sides =
        [
            .. holders.GroupBy(member => member.Secret.WithdrawalDigest)
                .Select(same => $"{same.First().Secret.Withdrawals} on {ClusterFindings.NamesOf(same)}"),
        ];
        return sides.Length < 2 ? null : new SecretRotation(
            RotationState.WithdrawalMissing,
            "A member still accepts a withdrawn certificate",
            $"The members' secret files have different revocations: {string.Join("; ", sides)}.",
            "Find the secret.pem for which 'webetcd tls list' shows all revocations, and copy it to all members. "
                + "No restart is needed for that.");
    }

    private static SecretRotation? FindUnchecked(MemberView[] missing) => missing.Length == 0 ? null : new SecretRotation(
        RotationState.Unchecked,
        "The secret file of a member is unknown",
        $"This node cannot reach {ClusterFindings.NamesOf(missing)}. A step of a rotation can lock out a member that has an older file.",
        "Before the next step of a rotation, start each missing member with the current secret.pem, or remove it.");

    /// <param name="members">All have the same file.</param>
    private static SecretRotation? FindRotationStep(IReadOnlyList<MemberView> members)
    {
        const string Finish = "webetcd tls rotate finish DIR";
        SecretView secret = members[0].Secret;
        int signing = secret.Generations[0].Number;
        int other = secret.Generations[^1].Number;
        MemberView[] connected = [.. members.Where(member => member.Secret.OldConnections > 0)];
        return secret.Stage switch
        {
            SecretStage.Trusting => new SecretRotation(
                RotationState.ReadyToSwitch,
                "Rotation of the secret: step 1 of 3 is done",
                $"All members trust generation {other}, and still sign with generation {signing}.",
                "Give all clients the new ca.pem, and restart those that read it only at startup, as kube-apiserver does. "
                    + $"Java's key stores need ca-{other}.pem, and browsers browser-{other}.pem, beside the old one. "
                    + $"Otherwise they reject the members when they connect again. Then run the next step {Copy}",
                "webetcd tls rotate switch DIR"),
            SecretStage.Switched when connected.Length > 0 => new SecretRotation(
                RotationState.OldConnectionsOpen,
                "Rotation of the secret: old certificates are in use",
                $"All members sign with generation {signing}, but connections with certificates of generation {other} are open: "
                    + $"{string.Join(", ", connected.Select(member => $"{member.Secret.OldConnections} on {member.NameOrId()}"))}.",
                "Issue new certificates with 'webetcd tls client', and restart their clients. Members need no action. "
                    + $"The last step closes the remaining connections: run it {Copy} After it, {Afterwards}",
                Finish),
            SecretStage.Switched => new SecretRotation(
                RotationState.ReadyToFinish,
                "Rotation of the secret: step 2 of 3 is done",
                $"All members sign with generation {signing}, and still trust generation {other}.",
                $"Issue the certificates of all clients again with 'webetcd tls client'. Then run the last step {Copy} After it, {Afterwards}",
                Finish),
            _ => null,
        };
    }

    private static SecretRotation? FindMoveStep(IReadOnlyList<MemberView> members)
    {
        const string Title = "The move to the secret file is not finished";
        MemberView[] showing = [.. members.Where(member => member.Secret.ShowsOtherCertificate)];
        if (showing.Length > 0)
        {
            return new SecretRotation(
                RotationState.OtherCertificatesShown,
                Title,
                $"All members have the file, but the peer port does not use it on {ClusterFindings.NamesOf(showing)}.",
                "One member at a time, remove its flags for peer certificates and their keys, or change http to https in its peer URLs. "
                    + "Meanwhile --join needs its URLs with both schemes; without --join, run etcdctl member update before the restart.");
        }

        MemberView[] accepting = [.. members.Where(member => member.Secret.AcceptsOtherCertificates)];
        return accepting.Length == 0 ? null : new SecretRotation(
            RotationState.OtherCertificatesAccepted,
            Title,
            $"All members use the file, but the peer port still accepts other certificates on {ClusterFindings.NamesOf(accepting)}.",
            "One member at a time, remove --peer-trusted-ca-file and --peer-auto-tls.");
    }

    /// <summary>Grows with each step of each rotation.</summary>
    private static long ProgressOf(MemberView member) => (3L * member.Secret.Generations.Min(one => one.Number)) + (int)member.Secret.Stage;
}

public enum RotationState
{
    /// <summary>No member has a secret file.</summary>
    Unused,

    /// <summary>Two members have different generations with the same number.</summary>
    Conflicting,

    /// <summary>Some members have no secret file.</summary>
    FileMissing,

    /// <summary>Some members lack the last step.</summary>
    Copying,

    /// <summary>The members differ in the certificates that they refuse.</summary>
    WithdrawalMissing,

    /// <summary>A member cannot be reached, so its file is unknown.</summary>
    Unchecked,

    ReadyToSwitch,

    /// <summary>All members sign with the new generation, but the last step would close connections.</summary>
    OldConnectionsOpen,

    ReadyToFinish,

    /// <summary>A peer port still has no TLS, or another certificate.</summary>
    OtherCertificatesShown,

    /// <summary>A peer port still accepts certificates of other authorities.</summary>
    OtherCertificatesAccepted,

    /// <summary>All members have the same single generation, and their peer ports use nothing else.</summary>
    Settled,
}
