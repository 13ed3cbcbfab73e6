using System.Text;
using WebEtcd.Logic.Files;

namespace WebEtcd.Logic.Tests.Files;

/// <summary>Responses of the APIs as imported files.</summary>
public sealed class IncompleteFileTests
{
    [Theory]
    [InlineData("{'header':{'cluster_id':1},'kvs':[{'key':'YQ==','value':'MQ=='}],'more':true,'count':3}")]
    [InlineData("{'header':{'cluster_id':'1'},'count':'3'}")]
    [InlineData("{'revision':4,'count':2,'keys':[{'key':'a','value':'1','createRevision':2}],'next':'x'}")]
    [InlineData("{'revision':4,'count':2,'keys':[{'key':'b','value':'1','createRevision':2}]}")]
    [InlineData("{'revision':4,'count':1,'keys':[{'key':'a','createRevision':2}]}")]
    [InlineData("{'revision':4,'folders':[{'prefix':'b/','keys':1}],'keys':[]}")]
    public void A_response_without_all_keys_and_values_is_refused(string json) =>
        Assert.StartsWith("This file is incomplete", Assert.Throws<InvalidDataException>(() => Read(json)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("{'header':{'cluster_id':1},'kvs':[{'key':'YQ==','value':'MQ=='}],'count':1}")]
    [InlineData("{'revision':4,'count':1,'keys':[{'key':'a','value64':'MQ==','createRevision':2}]}")]
    public void A_complete_response_gives_its_keys(string json)
    {
        NamedValue value = Assert.Single(Read(json).Values);
        Assert.Equal("a=1", $"{Encoding.UTF8.GetString(value.Name)}={Encoding.UTF8.GetString(value.Value)}");
    }

    private static KeyFile Read(string json) => KeyFiles.Read("keys.json", Encoding.UTF8.GetBytes(json.Replace('\'', '"')));
}
