package sdkcheck

// firstWorking has an entry SERVICE=MINOR.PATCH for each service module that existed on 15 November
// 2023. Every earlier v1 release of the module fails with the current core. The list never changes,
// because newer services have no such release.
//
// The versions follow from the SDK's CHANGELOG.md. It omits the services that one release in October
// 2023 changed, so an entry can be one minor version too low. The check then misses the releases of two
// weeks, but does not report a working module.
const firstWorking = `
accessanalyzer=23.2 account=13.2 acm=21.2 acmpca=24.2 alexaforbusiness=18.2 amp=19.2 amplify=17.2 amplifybackend=18.2 amplifyuibuilder=15.2
apigateway=20.2 apigatewaymanagementapi=15.2 apigatewayv2=17.2 appconfig=25.2 appconfigdata=10.2 appfabric=4.2 appflow=37.2
appintegrations=21.2 applicationautoscaling=24.2 applicationcostprofiler=14.2 applicationdiscoveryservice=21.2 applicationinsights=21.2
appmesh=21.2 apprunner=24.2 appstream=28.2 appsync=24.2 arczonalshift=5.2 athena=34.2 auditmanager=29.2 autoscaling=35.0
autoscalingplans=17.2 backup=28.1 backupgateway=13.2 backupstorage=5.2 batch=29.2 bedrock=3.2 bedrockruntime=3.2 billingconductor=11.2
braket=22.2 budgets=19.2 chime=27.2 chimesdkidentity=15.2 chimesdkmediapipelines=11.2 chimesdkmeetings=19.2 chimesdkmessaging=19.2
chimesdkvoice=11.2 cleanrooms=7.1 cloud9=20.2 cloudcontrol=14.2 clouddirectory=17.2 cloudformation=39.1 cloudfront=30.2 cloudhsm=17.2
cloudhsmv2=18.2 cloudsearch=18.2 cloudsearchdomain=16.2 cloudtrail=33.0 cloudtraildata=4.2 cloudwatch=30.2 cloudwatchevents=20.2
cloudwatchlogs=27.1 codeartifact=22.2 codebuild=25.2 codecatalyst=8.0 codecommit=18.2 codedeploy=20.2 codeguruprofiler=17.2
codegurureviewer=21.2 codegurusecurity=4.2 codepipeline=20.2 codestar=17.2 codestarconnections=17.2 codestarnotifications=18.2
cognitoidentity=20.2 cognitoidentityprovider=30.2 cognitosync=16.2 comprehend=28.1 comprehendmedical=19.2 computeoptimizer=29.2
configservice=41.2 connect=80.1 connectcampaigns=6.2 connectcases=11.2 connectcontactlens=17.2 connectparticipant=19.2 controltower=7.1
costandusagereportservice=20.1 costexplorer=32.2 customerprofiles=32.2 databasemigrationservice=34.1 databrew=25.2 dataexchange=25.1
datapipeline=18.2 datasync=32.2 datazone=2.2 dax=16.2 detective=23.2 devicefarm=19.2 devopsguru=27.2 directconnect=21.2
directoryservice=20.2 dlm=20.2 docdb=27.2 docdbelastic=5.2 drs=19.2 dynamodb=25.2 dynamodbstreams=17.2 ebs=20.2 ec2=134.0
ec2instanceconnect=19.2 ecr=22.2 ecrpublic=20.2 ecs=33.1 efs=23.2 eks=33.1 elasticache=32.2 elasticbeanstalk=19.2 elasticinference=16.2
elasticloadbalancing=20.2 elasticloadbalancingv2=24.2 elasticsearchservice=23.2 elastictranscoder=18.2 emr=33.1 emrcontainers=22.2
emrserverless=13.2 entityresolution=5.2 eventbridge=24.2 evidently=15.2 finspace=17.0 finspacedata=21.0 firehose=21.2 fis=19.2 fms=28.3
forecast=29.2 forecastquery=17.2 frauddetector=28.2 fsx=36.2 gamelift=26.2 glacier=18.2 globalaccelerator=19.2 glue=68.1 grafana=17.2
greengrass=19.2 greengrassv2=26.2 groundstation=22.2 guardduty=33.2 health=21.2 healthlake=19.2 honeycode=17.2 iam=27.2 identitystore=20.2
imagebuilder=27.2 inspector=17.2 inspector2=19.2 internetmonitor=8.2 iot=44.1 iot1clickdevicesservice=15.2 iot1clickprojects=16.2
iotanalytics=18.2 iotdataplane=18.2 iotdeviceadvisor=22.2 iotevents=19.2 ioteventsdata=17.2 iotfleethub=17.2 iotfleetwise=8.2
iotjobsdataplane=16.2 iotroborunner=5.2 iotsecuretunneling=19.2 iotsitewise=32.2 iotthingsgraph=18.2 iottwinmaker=15.2 iotwireless=33.2
ivs=28.2 ivschat=8.2 ivsrealtime=7.2 kafka=26.2 kafkaconnect=13.2 kendra=46.2 kendraranking=4.2 keyspaces=6.2 kinesis=22.2
kinesisanalytics=18.2 kinesisanalyticsv2=20.2 kinesisvideo=20.2 kinesisvideoarchivedmedia=19.2 kinesisvideomedia=15.2
kinesisvideosignaling=15.2 kinesisvideowebrtcstorage=6.2 kms=26.2 lakeformation=26.2 lambda=47.0 launchwizard=0.2
lexmodelbuildingservice=21.2 lexmodelsv2=36.2 lexruntimeservice=17.2 lexruntimev2=21.2 licensemanager=22.2
licensemanagerlinuxsubscriptions=5.2 licensemanagerusersubscriptions=6.2 lightsail=31.2 location=30.2 lookoutequipment=21.2
lookoutmetrics=23.2 lookoutvision=19.2 m2=9.2 machinelearning=20.2 macie2=32.2 managedblockchain=18.2 managedblockchainquery=5.2
marketplacecatalog=20.2 marketplacecommerceanalytics=17.2 marketplaceentitlementservice=17.1 marketplacemetering=18.2 mediaconnect=23.2
mediaconvert=47.1 medialive=40.2 mediapackage=26.2 mediapackagev2=6.2 mediapackagevod=26.2 mediastore=17.2 mediastoredata=17.2
mediatailor=31.1 medicalimaging=4.2 memorydb=16.2 mgn=23.2 migrationhub=17.2 migrationhubconfig=18.2 migrationhuborchestrator=5.2
migrationhubrefactorspaces=13.2 migrationhubstrategy=14.2 mobile=16.2 mq=18.2 mturk=18.2 mwaa=21.0 neptune=26.2 neptunedata=2.2
networkfirewall=35.2 networkmanager=22.2 nimble=20.2 oam=6.2 omics=15.1 opensearch=25.2 opensearchserverless=8.2 opsworks=18.2
opsworkscm=19.2 organizations=22.2 osis=4.2 outposts=33.2 panorama=15.2 paymentcryptography=4.2 paymentcryptographydata=4.2
pcaconnectorad=2.2 personalize=28.2 personalizeevents=17.2 personalizeruntime=18.2 pi=21.2 pinpoint=25.2 pinpointemail=16.2
pinpointsmsvoice=15.2 pinpointsmsvoicev2=5.2 pipes=7.1 polly=34.2 pricing=23.2 privatenetworks=6.2 proton=25.2 qldb=18.2 qldbsession=18.2
quicksight=50.2 ram=22.2 rbin=12.2 rds=62.4 rdsdata=17.2 redshift=36.0 redshiftdata=22.2 redshiftserverless=12.2 rekognition=34.2
resiliencehub=17.2 resourceexplorer2=7.1 resourcegroups=18.2 resourcegroupstaggingapi=18.2 robomaker=22.2 rolesanywhere=5.2 route53=34.2
route53domains=19.2 route53recoverycluster=16.2 route53recoverycontrolconfig=16.2 route53recoveryreadiness=13.2 route53resolver=22.2
rum=14.2 s3=42.2 s3control=37.0 s3outposts=21.2 sagemaker=116.1 sagemakera2iruntime=19.2 sagemakeredge=17.2
sagemakerfeaturestoreruntime=21.2 sagemakergeospatial=7.2 sagemakermetrics=4.2 sagemakerruntime=24.2 savingsplans=15.2 scheduler=5.2
schemas=19.2 secretsmanager=23.2 securityhub=40.2 securitylake=9.2 serverlessapplicationrepository=16.2 servicecatalog=24.2
servicecatalogappregistry=23.1 servicediscovery=26.2 servicequotas=18.2 ses=18.2 sesv2=23.2 sfn=22.1 shield=22.2 signer=18.3
simspaceweaver=7.2 sms=17.2 snowball=23.2 snowdevicemanagement=13.2 sns=25.2 sqs=28.1 ssm=42.2 ssmcontacts=19.2 ssmincidents=25.2 ssmsap=9.0
sso=17.2 ssoadmin=20.2 ssooidc=19.2 storagegateway=23.2 sts=25.2 support=18.2 supportapp=6.2 swf=19.2 synthetics=21.2 textract=27.2
timestreamquery=19.2 timestreamwrite=22.2 tnb=5.2 transcribe=31.2 transcribestreaming=14.1 transfer=37.2 translate=21.2
verifiedpermissions=5.2 voiceid=17.2 vpclattice=4.2 waf=16.2 wafregional=17.2 wafv2=42.2 wellarchitected=25.2 wisdom=18.2 workdocs=18.2
worklink=17.2 workmail=22.2 workmailmessageflow=16.2 workspaces=33.2 workspacesweb=14.2 xray=22.2
`
