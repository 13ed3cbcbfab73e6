using System.Text.RegularExpressions;

namespace WebEtcd.Raft.Tests.Vectors;

/// <summary>Shows with a script of our own that the runner can fail.</summary>
public sealed class VectorRunnerTests
{
    private const string Script = """
        # A sole voter commits a request while its learner needs a snapshot.
        log-level none
        ----
        ok

        add-nodes 1 voters=(1) learners=(2) index=40
        ----
        ok

        add-nodes 1
        ----
        ok

        campaign 1
        ----
        ok

        stabilize 1
        ----
        ok

        log-level info
        ----
        ok

        propose 2 pear
        ----
        raft proposal dropped

        propose 1 plum
        ----
        ok

        deliver-msgs 2
        ----
        1->2 MsgApp Term:1 Log:1/40 Commit:40 Entries:[1/41 EntryNormal ""]
        INFO 2 became follower at term 1

        process-ready 1 2
        ----
        > 1 handling Ready
          Ready MustSync=true:
          Entries:
          1/42 EntryNormal "plum"
        > 2 handling Ready
          Ready MustSync=true:
          Lead:1 State:StateFollower
          HardState Term:1 Commit:0
          Messages:
          2->1 MsgAppResp Term:1 Log:0/40 Rejected (Hint: 0)

        stabilize 1
        ----
        2->1 MsgAppResp Term:1 Log:0/40 Rejected (Hint: 0)
        > 1 handling Ready
          HardState Term:1 Vote:1 Commit:42
          CommittedEntries:
          1/42 EntryNormal "plum"
          Messages:
          1->2 MsgSnap Term:1 Log:0/0
            Snapshot: Index:42 Term:1 ConfState:Voters:[1] VotersOutgoing:[] Learners:[2] LearnersNext:[] AutoLeave:false

        status 1
        ----
        1: StateReplicate match=42 next=43
        2: StateSnapshot match=0 next=43 learner paused pendingSnap=42

        raft-state
        ----
        1: StateLeader (Voter) Term:1 Lead:1
        2: StateFollower (Non-Voter) Term:1 Lead:1

        raft-log 1
        ----
        1/41 EntryNormal ""
        1/42 EntryNormal "plum"

        committed cfg=(3, 5, 6, 9) idx=(4, 9, _, 7)
        ----
        4

        vote cfg=(3, 5, 6, 9) votes=(n, y, _, n)
        ----
        VoteLost

        simple
        v8
        ----
        voters=(8)
        """;

    [Theory]
    [InlineData("\n")]
    [InlineData("\r\n")]
    public void A_correct_script_passes(string lineEnd) =>
        Assert.Null(VectorRunner.FindDifference(Script.ReplaceLineEndings(lineEnd)));

    [Fact]
    public void Each_altered_number_of_the_output_is_a_difference()
    {
        MatchCollection numbers = Regex.Matches(Script, @"(?<=----(\n.+)*\n.*)\d+");
        Assert.NotEmpty(numbers);
        Assert.All(numbers, number =>
            Assert.NotNull(VectorRunner.FindDifference(Script.Insert(number.Index, "7"))));
    }

    [Theory]
    [InlineData("raft proposal dropped", "ok", "expected: nothing")]
    [InlineData("plum\n----\nok", "plum\n----\nraft proposal dropped", "actual:   nothing")]
    [InlineData("\"plum\"", "\"pear\"", "Stored at member 1")]
    [InlineData("CommittedEntries:", "Entries:", "Applied at member 1")]
    [InlineData("MustSync=true", "MustSync=false", "Synced at member 2")]
    [InlineData("MsgAppResp", "MsgVoteResp", "Sent from 2 to 1")]
    [InlineData(" Rejected (Hint: 0)", "", "Sent from 2 to 1")]
    [InlineData("1->2 MsgApp", "dropped: 1->2 MsgApp", "line 34, deliver-msgs 2")]
    [InlineData(" paused", "", "Progress at member 2")]
    [InlineData("Non-Voter", "Voter", "State at member 2")]
    [InlineData("VoteLost", "VotePending", "expected: Candidate")]
    public void An_altered_fact_is_named(string text, string replacement, string report) =>
        Assert.Contains(report, VectorRunner.FindDifference(Script.Replace(text, replacement)));

    [Theory]
    [InlineData("raft-state", "raft-mood", "unsupported command raft-mood")]
    [InlineData("index=40", "index=40 speed=2", "unsupported option speed=2")]
    [InlineData("VoteLost", "VoteLost twice", "unsupported output 'VoteLost twice'")]
    [InlineData("v8", "v8 v9", "unsupported change 'v8 v9'")]
    public void What_the_runner_does_not_know_is_an_error(string text, string replacement, string report)
    {
        string script = Script.Replace(text, replacement);
        Exception error = Assert.Throws<InvalidOperationException>(() => VectorRunner.FindDifference(script));
        Assert.Contains(report, error.Message);
    }

    [Theory]
    [InlineData("# only a comment")]
    [InlineData("stabilize")]
    [InlineData("stabilize\n----")]
    public void An_incomplete_script_is_an_error(string script) =>
        Assert.Throws<FormatException>(() => VectorRunner.FindDifference(script));
}
