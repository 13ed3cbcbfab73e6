using System.Reflection;
using Google.Protobuf;
using WebEtcd.Node.Services;
using WebEtcd.Shared.Protos;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Tests.Writes;

/// <summary>
/// <c>Admission</c> checks the caller when a request is applied, and <see cref="Proposer"/> adds the checks that the state machine cannot
/// make. Both list kinds of requests. A new kind fails here until it is in both lists, or is named below as a difference.
/// </summary>
public sealed class RequestKindTests
{
    /// <summary>The fields of <see cref="InternalRaftRequest"/> that only accompany a request.</summary>
    private static readonly string[] Companions = [nameof(InternalRaftRequest.Header), nameof(InternalRaftRequest.RunStep)];

    private static readonly PropertyInfo[] Kinds =
    [
        .. typeof(InternalRaftRequest).GetProperties(BindingFlags.Public | BindingFlags.Instance)
            .Where(field => field.PropertyType.IsAssignableTo(typeof(IMessage)) && !Companions.Contains(field.Name)),
    ];

    [Fact]
    public void Every_kind_has_a_row_in_the_admission_table()
    {
        Assert.Null(AccessOf(new InternalRaftRequest()));
        Assert.Empty(KindsWith(request => AccessOf(request) is null));
    }

    [Fact]
    public void The_proposer_catches_up_before_each_change_of_access()
    {
        static bool IsAdministration(InternalRaftRequest request) => AccessOf(request) == "Administration";

        // These only read users and roles.
        Assert.Equal(
            ["AuthRoleGet", "AuthRoleList", "AuthStatus", "AuthUserGet", "AuthUserList"],
            KindsWith(request => IsAdministration(request) && !Proposer.ChangesAccess(request)));

        // The state machine does not check the caller of a folder limit.
        Assert.Equal(["FolderLimit"], KindsWith(request => !IsAdministration(request) && Proposer.ChangesAccess(request)));
    }

    [Fact]
    public void The_proposer_checks_the_caller_where_the_state_machine_does_not()
    {
        static bool IsUnchecked(InternalRaftRequest request) => AccessOf(request) == "Unchecked";

        // A login has no caller yet, and no client can send the other kinds.
        Assert.Equal(
            ["Authenticate", "ClusterMemberAttrSet", "ClusterVersionSet", "DowngradeVersionTest", "Follow", "LeaseCheckpoint"],
            KindsWith(request => IsUnchecked(request) && !Proposer.IsUncheckedWhenApplied(request)));

        Assert.Empty(KindsWith(request => !IsUnchecked(request) && Proposer.IsUncheckedWhenApplied(request)));
    }

    /// <summary>The proposer lists none of these, because the state machine checks their keys.</summary>
    [Fact]
    public void The_remaining_kinds_are_those_of_keys_and_leases() => Assert.Equal(
        ["DeleteRange", "LeaseGrant", "LeaseRevoke", "Put", "Range", "Txn"],
        KindsWith(request => AccessOf(request) is not (null or "Administration" or "Unchecked")));

    private static string[] KindsWith(Func<InternalRaftRequest, bool> condition) =>
        [.. Kinds.Where(kind => condition(RequestOf(kind))).Select(kind => kind.Name).Order(StringComparer.Ordinal)];

    private static InternalRaftRequest RequestOf(PropertyInfo kind)
    {
        InternalRaftRequest request = new();
        kind.SetValue(request, Activator.CreateInstance(kind.PropertyType));
        return request;
    }

    /// <summary>Returns the name of the check in the request's row; null without a row. The table is private to the state machine.</summary>
    private static string? AccessOf(InternalRaftRequest request)
    {
        Type admission = typeof(EtcdStateMachine).Assembly.GetType("WebEtcd.StateMachine.Apply.Admission", throwOnError: true)!;
        object? row = admission.GetMethod("RowOf", BindingFlags.NonPublic | BindingFlags.Static)!.Invoke(null, [request]);
        return row?.GetType().GetProperty("Access")!.GetValue(row)!.ToString();
    }
}
