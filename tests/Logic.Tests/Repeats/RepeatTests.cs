using System.Text;
using WebEtcd.Logic.Repeats;

namespace WebEtcd.Logic.Tests.Repeats;

public sealed class RepeatTests
{
    [Theory]
    [InlineData("""{"a":1,"b":{"at":1}}""", """{"b":{"at":2},"a":1}""", "b.at")]
    [InlineData("""{"list":[{"x":1,"t":1},{"x":2,"t":1}]}""", """{"list":[{"x":1,"t":2},{"x":2,"t":3}]}""", "list[].t")]
    [InlineData("""{"list":[1]}""", """{"list":[1,2]}""", "list")]
    [InlineData("""{"gone":1,"n":"1"}""", """{"new":1,"n":1}""", "gone n new")]
    [InlineData("\uFEFF {\"größe\":1}", "\n{\"größe\":2}", "größe")]
    [InlineData("one", "two", "")]
    [InlineData("""{"a":1}""", "two", "")]
    [InlineData("""{"a":1,"a":2}""", """{"a":3}""", "")]
    [InlineData("""{"\ud800":1}""", """{"\ud800":2}""", "")]
    [InlineData("""{"a":""", """{"a":3}""", "")]
    public void Changed_fields_are_named_and_other_values_have_none(string newer, string older, string fields)
    {
        Repeat repeat = Of(newer, older);
        Assert.Equal(fields, string.Join(' ', repeat.Fields));
        Assert.False(repeat.IsUnchanged);
    }

    [Fact]
    public void Equal_versions_are_unchanged_but_a_single_one_is_not()
    {
        Assert.True(Of("same", "same", "same").IsUnchanged);
        Assert.False(Of("same").IsUnchanged);
    }

    [Fact]
    public void Many_changed_fields_are_counted_and_the_first_are_named()
    {
        Repeat repeat = Of("""{"a":1,"b":1,"c":1,"d":1,"e":1,"f":1,"g":1}""", "{}");
        Assert.Equal((Repeat.MaxFields, 7), (repeat.Fields.Count, repeat.FieldCount));
    }

    [Fact]
    public void The_controller_is_the_owner_of_the_changed_field_even_if_another_wrote_later()
    {
        Repeat repeat = Of(Resource(sync: 2, "10:00:01"), Resource(sync: 1, "10:00:00"));
        Assert.Equal(["status.last-sync"], repeat.Fields);
        Assert.Equal("sync-operator", repeat.Controller);
    }

    [Fact]
    public void Without_a_changed_field_the_controller_is_the_manager_that_wrote_last() =>
        Assert.Equal("kubectl-edit", Of(Resource(sync: 1, "10:00:00")).Controller);

    private static Repeat Of(params string[] values) => Repeat.Of([.. values.Select(value => new ReadOnlyMemory<byte>(Encoding.UTF8.GetBytes(value)))]);

    private static string Resource(int sync, string time) => $$"""
        { "apiVersion": "example.com/v1", "kind": "Widget", "spec": { "size": 1 }, "status": { "last-sync": {{sync}} },
          "metadata": { "uid": "1", "generation": {{sync}}, "managedFields": [
            { "manager": "kubectl-edit", "time": "2030-01-01T11:00:00Z", "fieldsV1": { "f:spec": { "f:size": { } } } },
            { "manager": "sync-operator", "time": "2030-01-01T{{time}}Z", "fieldsV1": { "f:status": { "f:last-sync": { } } } } ] } }
        """;
}
