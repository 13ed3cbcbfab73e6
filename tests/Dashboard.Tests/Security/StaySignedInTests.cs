using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using WebEtcd.Dashboard.Navigation;
using WebEtcd.Dashboard.Security;
using WebEtcd.Logic.Runs;
using WebEtcd.Shared.Protos.Runs;
using WebEtcd.Shared.Values;

namespace WebEtcd.Dashboard.Tests.Security;

public sealed class StaySignedInTests
{
    private static readonly UnfinishedRun First = RunAt(10);
    private static readonly UnfinishedRun Second = RunAt(20);

    [Fact]
    public void A_page_without_a_dry_run_opens_again() => Assert.EndsWith("ui/keys?new=1", AddressFor(default, First), StringComparison.Ordinal);

    [Fact]
    public void The_operation_of_the_page_is_preferred_also_beside_the_one_that_it_undoes()
    {
        Assert.Equal(ChangesOf(First), AddressFor(First.Mark.ToString(), First, Second));
        Assert.Equal(ChangesOf(First), AddressFor(new([RunAt(5).Mark.ToString(), First.Mark.ToString()]), First, Second));
    }

    [Fact]
    public void A_dry_run_and_an_ended_operation_lead_to_the_running_one()
    {
        Assert.Equal(ChangesOf(Second), AddressFor("", Second));
        Assert.Equal(ChangesOf(Second), AddressFor(First.Mark.ToString(), Second));
    }

    [Fact]
    public void An_operation_without_marks_leads_to_the_changes_of_its_folder() =>
        Assert.Equal("ui/changes?prefix=new/", AddressFor("", First with { IsMarked = false }));

    private static UnfinishedRun RunAt(long revision) => new(
        new RunMark(RunKind.Rename, revision, 1),
        new RunRecord { Intent = new() { Folder = ByteString.CopyFromUtf8("new/") } },
        IsRunning: true,
        IsMarked: true);

    private static string ChangesOf(UnfinishedRun run) => new ChangesAddress { Run = run.Mark }.Link;

    private static string? AddressFor(StringValues shown, params UnfinishedRun[] running) =>
        LoginEndpoints.AddressToStayAt(new FormCollection(new() { ["to"] = "/ui/keys?new=1", [LoginEndpoints.RunField] = shown }), running);
}
