using WebEtcd.Node.Reports;

namespace WebEtcd.Node.Tests.Hangs;

public sealed class ThreadTableTests
{
    [Fact]
    public void A_name_may_contain_spaces_and_parentheses() => Assert.Equal(
        new ThreadRow("71", "a (b) c", 'D', 1.75, "jbd2_log_wait_commit"),
        ThreadTable.Parse("71 (a (b) c) D 1 70 70 0 -1 4194368 12 0 0 0 150 25 0 0 20 0", "jbd2_log_wait_commit"));

    [Fact]
    public void A_thread_that_has_ended_is_left_out() => Assert.Null(ThreadTable.Parse("", ""));
}
