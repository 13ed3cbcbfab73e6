namespace WebEtcd.Raft.Tests.Vectors;

/// <summary>Answers the vectors about majorities with a real candidate or leader.</summary>
internal static class Majorities
{
    private const string NoAnswer = "_";

    /// <summary>The role of a candidate after the given votes.</summary>
    public static RaftRole RoleAfterVotes(Command command)
    {
        command.AllowOnly("cfg", "votes");
        return Campaign(command.Numbers("cfg"), command.Values("votes")).Core.SoftState.Role;
    }

    /// <summary>The commit index of a leader whose voters have stored its log up to the given indexes.</summary>
    public static ulong CommitIndex(Command command)
    {
        command.AllowOnly("cfg", "idx");
        ulong[] voters = command.Numbers("cfg");
        ulong[] stored = [.. command.Values("idx").Select(index => index == NoAnswer ? 0 : ulong.Parse(index))];
        ScriptedMember leader = Campaign(voters, [.. voters.Select(_ => "y")]);
        Assert.Equal(RaftRole.Leader, leader.Core.SoftState.Role);

        // Each batch has one entry, so that the leader's own disk can stop at any index.
        for (ulong index = 1; index <= stored.Max(); index++)
        {
            leader.FinishBatch(sync: index <= stored[0]);
            Assert.Equal(RaftResult.Ok, leader.Core.Propose([new byte[1]]));
        }

        for (int i = 1; i < voters.Length; i++)
        {
            if (stored[i] > 0)
            {
                Answer(leader, new Message { Type = MessageType.AppendResponse, From = voters[i], Index = stored[i] });
            }
        }

        return leader.Core.HardState.Commit;
    }

    /// <summary>
    /// The candidate is the first voter that says yes. Without one, it is a voter that has not answered,
    /// whose own vote waits for its disk.
    /// </summary>
    private static ScriptedMember Campaign(ulong[] voters, string[] votes)
    {
        int own = Array.IndexOf(votes, votes.Contains("y") ? "y" : NoAnswer);
        if (own < 0)
        {
            throw new FormatException("unsupported votes: no voter can be the candidate");
        }

        var candidate = new ScriptedMember(voters[own], new ConfState { Voters = voters });
        candidate.Core.Campaign();
        Assert.Equal(RaftRole.Candidate, candidate.Core.SoftState.Role);
        candidate.FinishBatch(sync: votes[own] != NoAnswer);
        for (int i = 0; i < voters.Length; i++)
        {
            if (i != own && votes[i] != NoAnswer)
            {
                Answer(candidate, new() { Type = MessageType.VoteResponse, From = voters[i], Reject = votes[i] == "n" });
            }
        }

        return candidate;
    }

    private static void Answer(ScriptedMember member, Message response)
    {
        response.To = member.Id;
        response.Term = member.Core.HardState.Term;
        Assert.Equal(RaftResult.Ok, member.Receive(response));
    }
}
