using System.Diagnostics.CodeAnalysis;

// These types use a parser that is banned for stored values on other text, whose length is limited.
[assembly: SuppressMessage("ApiDesign", "RS0030", Scope = "type", Target = "~T:WebEtcd.Node.Security.JwtTokens", Justification = "A header")]
[assembly: SuppressMessage("ApiDesign", "RS0030", Scope = "type", Target = "~T:WebEtcd.Node.Api.Rest.Routing.RestOperationFilter", Justification = "Constants")]
[assembly: SuppressMessage("ApiDesign", "RS0030", Scope = "type", Target = "~T:WebEtcd.Node.Api.Gateway.GatewayExamples", Justification = "Constants")]
[assembly: SuppressMessage("ApiDesign", "RS0030", Scope = "type", Target = "~T:WebEtcd.Node.Api.Rest.JsonFields", Justification = "A short body")]
[assembly: SuppressMessage("ApiDesign", "RS0030", Scope = "type", Target = "~T:WebEtcd.Node.Api.Rest.LimitReader", Justification = "A short body")]
[assembly: SuppressMessage("ApiDesign", "RS0030", Scope = "type", Target = "~T:WebEtcd.Node.Notifications.AnswerRules", Justification = "A short body")]
[assembly: SuppressMessage("ApiDesign", "RS0030", Scope = "type", Target = "~T:WebEtcd.Node.Notifications.ReceiverAddress", Justification = "A flag")]
[assembly: SuppressMessage("ApiDesign", "RS0030", Scope = "type", Target = "~T:WebEtcd.Node.Options.ConfigFileAdvice", Justification = "An own message")]
[assembly: SuppressMessage("ApiDesign", "RS0030", Scope = "type", Target = "~T:WebEtcd.Node.Standby.EtcdSource", Justification = "The source's limits")]
[assembly: SuppressMessage("ApiDesign", "RS0030", Scope = "type", Target = "~T:WebEtcd.Node.Restores.EtcdutlLog", Justification = "An own message")]
